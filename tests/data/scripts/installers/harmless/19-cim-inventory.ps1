param([string]$Cluster = 'clu1.example.com', [pscredential]$Credential)

$connect = @{ ComputerName = $Cluster }
if ($Credential) { $connect.Credential = $Credential }
$cim = New-CimSession @connect
$q = @{ CimSession = $cim; Namespace = 'root/MSCluster' }
$states = @{ 2 = 'Online'; 3 = 'Offline'; 4 = 'Failed' }

try {
    [ordered]@{
        collected = (Get-Date).ToUniversalTime().ToString('o')
        nodes     = (Get-CimInstance @q -ClassName MSCluster_Node).Name
        resources = Get-CimInstance @q -ClassName MSCluster_Resource |
            Select-Object Name, Type, OwnerGroup, @{ n = 'State'; e = { $states[[int]$_.State] } }
        disks     = Get-CimInstance @q -Query 'SELECT * FROM MSCluster_DiskPartition' |
            Select-Object Path, TotalSize, FreeSpace
    } | ConvertTo-Json -Depth 4 | Set-Content "$PSScriptRoot\inventory.json" -Encoding UTF8
}
finally { Remove-CimSession $cim }
