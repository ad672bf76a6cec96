cluster res Payroll /on /wait
if errorlevel 1 (
  echo Could not start
  cluster res Payroll /off
  exit /b 1
)
reg add HKLM\Software\Acme\Payroll /v Port /d 1 /f
