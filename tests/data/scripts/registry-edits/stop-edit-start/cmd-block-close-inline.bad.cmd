@echo off
if not exist C:\x (
  echo failed
  exit /b 1 )
cluster res Payroll /off
reg add HKLM\Software\Acme\Payroll /v A /d 1 /f
cluster res Payroll /on
