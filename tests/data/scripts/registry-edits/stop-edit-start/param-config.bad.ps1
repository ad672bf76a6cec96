$cfg = Get-Content c.json | ConvertFrom-Json
Stop-ClusterGroup $cfg.Role
Start-ClusterResource $cfg.Disk
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
Start-ClusterGroup $cfg.Role
