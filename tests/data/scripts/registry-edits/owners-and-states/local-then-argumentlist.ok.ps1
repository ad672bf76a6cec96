param($Port)
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value $Port
Invoke-Command N2 { param($p) Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value $p } -ArgumentList $Port
