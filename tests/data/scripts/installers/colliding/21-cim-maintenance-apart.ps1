# Firmware night for rack B (N3, N4). Runs from the jump host, which has no RSAT.
$s = New-CimSession -ComputerName clu1.example.com
$ns = @{ CimSession = $s; Namespace = 'root\MSCluster' }
$refuge = 'N1'

$svc = Get-CimInstance @ns -ClassName MSCluster_Resource -Filter "Name='Ledger Service'"
$grp = Get-CimInstance @ns -ClassName MSCluster_ResourceGroup -Filter "Name='LEDGER'"

$svc | Invoke-CimMethod -MethodName AddPossibleOwner -Arguments @{ NodeName = $refuge }
$grp | Invoke-CimMethod -MethodName MoveToNewNode -Arguments @{ NodeName = $refuge }

Read-Host 'Press Enter when rack B is back'

$grp | Invoke-CimMethod -MethodName MoveToNewNode -Arguments @{ NodeName = 'N3' }
$svc | Invoke-CimMethod -MethodName RemovePossibleOwner -Arguments @{ NodeName = $refuge }
Remove-CimSession $s
