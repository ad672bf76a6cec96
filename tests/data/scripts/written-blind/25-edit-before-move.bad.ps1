# Loses: the Reports value is staged on N1 before the role arrives, and the move restores the checkpoint over it.
$group = Get-ClusterGroup -Name ReportsRole

Get-Item 'HKLM:\Software\Northwind\Reports' |
    New-ItemProperty -Name TempPath -Value 'D:\ReportsTemp' -PropertyType ExpandString -Force

if ($group.OwnerNode.Name -ne $env:COMPUTERNAME) {
    $group | Move-ClusterGroup -Node $env:COMPUTERNAME
}
