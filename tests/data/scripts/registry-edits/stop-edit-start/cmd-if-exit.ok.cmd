if /i "%1"=="stop" (
  cluster res Payroll /off
  exit /b 0
)
reg add HKLM\Software\Acme\Payroll /v Port /d 1 /f
