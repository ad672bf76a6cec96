@echo off
rem Contoso Audit Agent - cluster setup
setlocal
set GRP=AUDIT
set RES=Audit Agent
set WATCH=SOFTWARE\Fabrikam\Ledger

cluster group %GRP% /create || goto err
cluster res "%RES%" /create /group:%GRP% /type:"Generic Service" || goto err
cluster res "%RES%" /priv ServiceName=CtsAudit
cluster res "%RES%" /addcheckpoints:"SOFTWARE\Contoso\Audit"
cluster res "%RES%" /addcheckpoints:"%WATCH%"
cluster group %GRP% /online /wait:120
exit /b 0

:err
echo Setup failed with %ERRORLEVEL%
exit /b 1
