if (-not (Test-Path "$env:ProgramFiles\Acme\payroll.exe")) { throw 'not installed' }
New-Item HKLM:\Software\Acme\Payroll -Force | Out-Null
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
