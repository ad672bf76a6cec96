# Loses: the owner is looked up before the move, so the write goes to the node that has just given up the role.
$ErrorActionPreference = 'Stop'
$owner = (Get-ClusterGroup ReportsRole).OwnerNode.Name

Write-Host "Moving ReportsRole off $owner"
Move-ClusterGroup ReportsRole -Node N1 | Out-Null

Invoke-Command -ComputerName $owner {
    Set-ItemProperty 'HKLM:\Software\Northwind\Reports' -Name RenderThreads -Value 12
}
