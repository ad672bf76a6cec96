$cfg = Join-Path $PSScriptRoot 'payroll.json'
if (-not (Test-Path $cfg)) { throw 'no config' }
New-Item HKLM:\Software\Acme\Payroll -Force | Out-Null
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
