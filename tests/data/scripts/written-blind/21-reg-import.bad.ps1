# Loses: the generated .reg file is imported while Orders is offline.
$file = Join-Path $env:TEMP 'orders-hotfix.reg'
@'
Windows Registry Editor Version 5.00

[HKEY_LOCAL_MACHINE\SOFTWARE\Northwind\Orders]
"LockTimeout"=dword:0000003c
"Hotfix"="NW-1182"
'@ | Set-Content -Path $file -Encoding Unicode

Stop-ClusterResource Orders
reg import $file
Start-ClusterResource Orders
Remove-Item $file
