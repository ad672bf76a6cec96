# N2 is out for a mainboard swap, which leaves Orders without a standby.
param([string]$Standby = 'N3')

$ErrorActionPreference = 'Stop'
if ((Get-ClusterNode $Standby).State -ne 'Up') {
    throw "$Standby is not up"
}

$res = Get-ClusterResource 'Orders Service'
$owners = @(($res | Get-ClusterOwnerNode).OwnerNodes | % Name)
if ($owners -notcontains $Standby) {
    $owners += $Standby
    $res | Set-ClusterOwnerNode -Owners $owners
}
Write-Host "Orders Service may now run on $($owners -join ', ')"
