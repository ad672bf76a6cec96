@echo off
if "%1"=="stop" goto stop
if "%1"=="set" goto set
goto :eof
:stop
cluster res Payroll /off
goto :eof
:set
reg add HKLM\Software\Acme\Payroll /v A /d 1 /f
