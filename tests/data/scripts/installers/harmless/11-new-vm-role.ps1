param(
    [Parameter(Mandatory)][string]$Name,
    [long]$Memory = 8GB,
    [string]$Volume = 'C:\ClusterStorage\Volume1'
)
$vm = @{
    Name               = $Name
    Generation         = 2
    MemoryStartupBytes = $Memory
    Path               = $Volume
    NewVHDPath         = "$Volume\$Name\$Name.vhdx"
    NewVHDSizeBytes    = 120GB
    SwitchName         = 'vSwitch-Prod'
}
New-VM @vm | Set-VM -ProcessorCount 4 -AutomaticStopAction ShutDown

$role = Add-ClusterVirtualMachineRole -VMName $Name
$role.Priority = 2000
Set-ClusterOwnerNode -Group $role.Name -Owners N2, N4
Start-ClusterGroup -Name $role.Name
Move-ClusterVirtualMachineRole -Name $role.Name -Node N2 -MigrationType Live
