# Loses: reg.exe writes a subkey of the checkpointed key while Orders is offline.
$regKey = 'HKEY_LOCAL_MACHINE\SOFTWARE\Northwind\Orders\Database'

Get-ClusterResource Orders | Stop-ClusterResource
& "$env:SystemRoot\System32\reg.exe" add $regKey /v Server /t REG_SZ /d 'SQL02\ORDERS' /f
$code = $LASTEXITCODE
Get-ClusterResource Orders | Start-ClusterResource

if ($code -ne 0) { throw "reg.exe failed with $code" }
