@echo off
rem Usage: evacuate FROM TO
if "%~2"=="" goto usage
set FROM=%~1
set TO=%~2

cluster node %FROM% /pause || goto fail
call :move ORDERS
call :move LEDGER
call :move "Cluster Group"
echo When finished run: cluster node %FROM% /resume
exit /b 0

:move
cluster group %1 /status | find /i " %FROM% " >nul
if not errorlevel 1 cluster group %1 /moveto:%TO% /wait:300
goto :eof

:usage
echo Usage: %~nx0 FROM TO
exit /b 2
:fail
echo Could not pause %FROM%
exit /b 1
