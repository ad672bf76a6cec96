[CmdletBinding(SupportsShouldProcess)]
param([int]$OlderThanDays = 7)

$cutoff = (Get-Date).AddDays(-$OlderThanDays)
$roles = Get-ClusterGroup -Cluster CLU1 | Where-Object GroupType -eq VirtualMachine

foreach ($role in $roles) {
    $vm = Get-VM -ComputerName $role.OwnerNode.Name -Name $role.Name
    $old = $vm | Get-VMSnapshot | Where-Object { $_.CreationTime -lt $cutoff }
    foreach ($snap in $old) {
        if ($PSCmdlet.ShouldProcess("$($vm.Name)/$($snap.Name)", 'Report as stale')) {
            Add-Content C:\Reports\stale-snapshots.txt "$($vm.Name)`t$($snap.Name)`t$($snap.CreationTime)"
        }
    }
    $role | Get-ClusterResource |
        Where-Object ResourceType -eq 'Virtual Machine Configuration' |
        Update-ClusterVirtualMachineConfiguration
}
