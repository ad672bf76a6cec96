@echo off
if "%1"=="go" cluster res Payroll /off || exit /b 1
reg add HKLM\Software\Acme\Payroll /v A /d 1 /f
cluster res Payroll /on
