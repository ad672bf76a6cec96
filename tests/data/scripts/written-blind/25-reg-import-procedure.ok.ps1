# Correct: the .reg file is imported between removing and re-adding the checkpoint.
$file = Join-Path $env:TEMP 'orders-limits.reg'
Set-Content -Path $file -Encoding Unicode -Value @'
Windows Registry Editor Version 5.00

[HKEY_LOCAL_MACHINE\SOFTWARE\Northwind\Orders\Limits]
"MaxLines"=dword:000001f4
'@

Stop-ClusterResource Orders -ErrorAction Stop
Remove-ClusterCheckpoint -ResourceName Orders -CheckpointName 'Software\Northwind\Orders' -Force -ErrorAction Stop
$import = Start-Process reg.exe -ArgumentList 'import', "`"$file`"" -Wait -PassThru -NoNewWindow
Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint 'Software\Northwind\Orders'
Start-ClusterResource Orders
exit $import.ExitCode
