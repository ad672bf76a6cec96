@echo off
if "%1"=="stop" (cluster res Payroll /off) else (reg add HKLM\Software\Acme\Payroll /v A /d 1 /f)
