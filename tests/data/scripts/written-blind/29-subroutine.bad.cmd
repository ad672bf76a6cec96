@REM Loses: the subroutine writes on both nodes while ReportsRole is offline.
@echo off
setlocal
cluster group "ReportsRole" /off /wait || goto :failed
for %%N in (N1 N2) do call :configure %%N
cluster group "ReportsRole" /on /wait || goto :failed
exit /b 0

:configure
reg add "\\%~1\HKLM\Software\Northwind\Reports" /v PageSize /d A4 /f
goto :eof

:failed
echo Cluster command failed 1>&2
exit /b 1
