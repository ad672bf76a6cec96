Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
reg add \\N2\HKLM\Software\Acme\Payroll /v Port /t REG_DWORD /d 1434 /f
