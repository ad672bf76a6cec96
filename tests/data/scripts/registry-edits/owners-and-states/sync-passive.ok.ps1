Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
$v=(Get-ItemProperty HKLM:\Software\Acme\Payroll).Port
Invoke-Command -ComputerName N2 { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value $using:v }
