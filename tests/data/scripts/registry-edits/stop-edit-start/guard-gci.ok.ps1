if (-not (Get-ChildItem HKLM:\Software\Acme | Where-Object PSChildName -eq Payroll)) { New-Item HKLM:\Software\Acme\Payroll -Force }
