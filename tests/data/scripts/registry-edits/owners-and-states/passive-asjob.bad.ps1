Invoke-Command -ComputerName N2 -AsJob { Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434 } | Wait-Job
