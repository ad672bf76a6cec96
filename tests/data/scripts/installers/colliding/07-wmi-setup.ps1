# Uses WMI, as the cluster cmdlets are not available in the 32-bit setup host.
param([string]$Server = 'CLU1')

function Get-Res($name) {
    gwmi -ComputerName $Server -Namespace root\MSCluster -Class MSCluster_Resource `
         -Authentication PacketPrivacy -Filter "Name='$name'"
}

$res = Get-Res 'Orders Service'
if ($null -eq $res) { throw 'Orders is not clustered.' }

$path = 'SOFTWARE', 'Fabrikam', 'Ledger', 'Connectors' -join '\'
try {
    [void]$res.AddRegistryCheckpoint($path)
    "Ledger connector registered."
} catch [System.Management.ManagementException] {
    "Setup error: $($_.Exception.ErrorCode)"
    exit 1603
}
