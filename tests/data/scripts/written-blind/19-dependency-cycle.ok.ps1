# Correct: the network name is cycled, and the whole group is online again before the write.
$ErrorActionPreference = 'Stop'
Get-ClusterResource 'Orders Name' | Set-ClusterParameter -Name HostRecordTTL -Value 300
Stop-ClusterResource 'Orders Name'
Start-ClusterGroup OrdersRole

reg.exe add 'HKLM\Software\Northwind\Orders' /v DnsCacheSeconds /t REG_DWORD /d 300 /f
if ($LASTEXITCODE) { throw "reg.exe returned $LASTEXITCODE" }
