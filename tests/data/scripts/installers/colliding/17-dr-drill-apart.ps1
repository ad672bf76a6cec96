function Invoke-Drill {
    param([string]$Group, [string]$Resource, [string]$Target)

    $saved = (Get-ClusterOwnerNode -Resource $Resource).OwnerNodes.Name
    $origin = (Get-ClusterGroup $Group).OwnerNode.Name
    try {
        Set-ClusterOwnerNode -Resource $Resource -Owners ($saved + $Target)
        $t = Measure-Command { Move-ClusterGroup $Group -Node $Target -Wait 300 }
        "{0} reached {1} in {2:n0}s" -f $Group, $Target, $t.TotalSeconds
        Start-Sleep 120
    }
    finally {
        Move-ClusterGroup $Group -Node $origin | Out-Null
        Set-ClusterOwnerNode -Resource $Resource -Owners $saved
    }
}

# Annual drill. Leaves everything as it found it.
Invoke-Drill -Group LEDGER -Resource 'Ledger Service' -Target N2 | tee C:\Reports\drill.txt
