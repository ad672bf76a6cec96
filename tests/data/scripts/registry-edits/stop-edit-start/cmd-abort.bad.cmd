cluster res Payroll /off
if errorlevel 1 (
 cluster res Payroll /on
 exit /b 1
)
reg add HKLM\Software\Acme\Payroll /v Port /d 1 /f
cluster res Payroll /on
