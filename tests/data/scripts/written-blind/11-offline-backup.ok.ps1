# Correct: the checkpointed key is only read while offline; the write goes to HKCU.
$file = "$env:TEMP\orders-$(Get-Date -Format yyyyMMdd).reg"

Stop-ClusterResource Orders
reg.exe export 'HKLM\Software\Northwind\Orders' $file /y
$config = Get-ItemProperty 'HKLM:\Software\Northwind\Orders'
Copy-Item $config.SpoolDirectory 'D:\Backup' -Recurse -Force
New-Item 'HKCU:\Software\Northwind\Orders' -Force | Set-ItemProperty -Name LastBackup -Value $file
Start-ClusterResource Orders
