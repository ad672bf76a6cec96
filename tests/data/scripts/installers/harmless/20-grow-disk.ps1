# Use after the storage team has grown the LUN.
param([string]$Disk = 'Ledger Disk', [char]$Letter = 'L')

$owner = (Get-ClusterResource $Disk).OwnerNode.Name
$grow = {
    param($drive)
    Update-HostStorageCache
    Repair-Volume -DriveLetter $drive -Scan
    $max = (Get-PartitionSupportedSize -DriveLetter $drive).SizeMax
    if ($max - (Get-Partition -DriveLetter $drive).Size -gt 1GB) {
        Resize-Partition -DriveLetter $drive -Size $max
    }
    Get-Volume -DriveLetter $drive
}

Suspend-ClusterResource -Name $Disk   # maintenance mode
try     { icm $owner $grow -ArgumentList $Letter }
finally { Resume-ClusterResource -Name $Disk }
