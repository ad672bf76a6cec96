@ECHO OFF
REM Make the system DSNs follow the applications
SETLOCAL
SET ODBC=SOFTWARE\ODBC\ODBC.INI

CALL :Protect Orders "%ODBC%\OrdersDB"
CALL :Protect Ledger "%ODBC%"
ECHO Finished.
GOTO :EOF

:Protect
ECHO Protecting %~2 for %1
%WINDIR%\system32\CLUSTER.EXE /CLUSTER:CLU1 RESOURCE "%1 Service" ^
    /ADDCHECK:"%~2"
IF ERRORLEVEL 1 ECHO    ...failed
GOTO :EOF
