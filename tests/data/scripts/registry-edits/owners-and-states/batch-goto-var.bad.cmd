set KEY=HKLM\Software\Acme\Payroll
if "%1"=="prod" goto go
set KEY=HKLM\Software\Acme\Test
:go
cluster res Payroll /off
reg add %KEY% /v Port /d 1 /f
cluster res Payroll /on
