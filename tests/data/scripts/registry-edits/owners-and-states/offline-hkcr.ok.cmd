cluster res Payroll /off
reg add HKCR\.pay /ve /d PayFile /f
cluster res Payroll /on
