cluster res Payroll /off
reg copy HKLM\Software\Acme\Template HKLM\Software\Acme\Payroll /s /f
cluster res Payroll /on
