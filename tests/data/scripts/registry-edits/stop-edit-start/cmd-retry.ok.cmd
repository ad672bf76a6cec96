@echo off
cluster res Payroll /off
:retry
cluster res Payroll /on
if errorlevel 1 goto retry
reg add HKLM\Software\Acme\Payroll /v A /d 1 /f
