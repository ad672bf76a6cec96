@echo off
if exist C:\x (
  echo found
) else exit /b 1
cluster res Payroll /off
reg add HKLM\Software\Acme\Payroll /v A /d 1 /f
cluster res Payroll /on
