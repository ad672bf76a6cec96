[CmdletBinding()]
param(
    [Parameter(Mandatory)][int]$DiskNumber,
    [string]$Label = 'VMStore03'
)
$ErrorActionPreference = 'Stop'
Update-HostStorageCache
$disk = Get-Disk -Number $DiskNumber
if ($disk.PartitionStyle -ne 'RAW') { throw "Disk $DiskNumber is not blank." }

$disk | Set-Disk -IsOffline $false
$disk | Initialize-Disk -PartitionStyle GPT -PassThru |
    New-Partition -UseMaximumSize |
    Format-Volume -FileSystem NTFS -AllocationUnitSize 64KB -NewFileSystemLabel $Label -Confirm:$false

$res = Get-ClusterAvailableDisk | Where-Object Number -eq $DiskNumber | Add-ClusterDisk
$res.Name = $Label
$csv = Add-ClusterSharedVolume -Name $Label
Rename-Item -Path $csv.SharedVolumeInfo.FriendlyVolumeName -NewName $Label
Get-ClusterSharedVolumeState -Name $Label | Format-Table Node, StateInfo
