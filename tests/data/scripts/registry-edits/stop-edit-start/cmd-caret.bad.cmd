cluster res Payroll /off
reg add ^
  HKLM\Software\Acme\Payroll /v Port /d 1 /f
cluster res Payroll /on
