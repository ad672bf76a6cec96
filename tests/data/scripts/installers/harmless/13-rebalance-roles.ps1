# Send each role home to its first preferred owner that is up.
function Get-HomeNode {
    param($Group)
    $preferred = ($Group | Get-ClusterOwnerNode).OwnerNodes
    $preferred | Where-Object { $_.State -eq 'Up' } | Select-Object -First 1
}

$skip = 'Cluster Group', 'Available Storage'
foreach ($g in Get-ClusterGroup | Where-Object { $skip -notcontains $_.Name }) {
    $target = Get-HomeNode $g
    if (-not $target -or $target.Name -eq $g.OwnerNode.Name) { continue }

    Write-Output "$($g.Name): $($g.OwnerNode) -> $($target.Name)"
    switch ($g.GroupType) {
        'VirtualMachine' { Move-ClusterVirtualMachineRole -Name $g.Name -Node $target.Name -MigrationType Live }
        default          { Move-ClusterGroup -Name $g.Name -Node $target.Name -Wait 300 }
    }
}
