$cfg = Get-Content .\cfg.json | ConvertFrom-Json
Stop-ClusterResource Payroll
Remove-Item -Path $cfg.RegistryKey -Recurse
Start-ClusterResource Payroll
