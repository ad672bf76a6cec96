# Run this on each node
Remove-ClusterCheckpoint -ResourceName Payroll -CheckpointName 'Software\Acme\Payroll' -ErrorAction SilentlyContinue
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Node -Value $env:COMPUTERNAME
