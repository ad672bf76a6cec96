param($Port)
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value $Port
Invoke-Command N2 { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value $using:Port }
