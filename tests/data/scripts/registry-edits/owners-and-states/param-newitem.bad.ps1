param([Parameter(Mandatory)][string]$KeyPath)
Stop-ClusterResource Payroll
New-Item -Path $KeyPath -Value 'x' -Force
Start-ClusterResource Payroll
