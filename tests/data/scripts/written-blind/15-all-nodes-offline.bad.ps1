# Loses: writing to every node does not help, because Reports is offline and the checkpoint wins.
$nodes = Get-ClusterNode | Where-Object State -eq 'Up' | Select-Object -ExpandProperty Name

Stop-ClusterGroup ReportsRole
foreach ($node in $nodes) {
    Write-Host "Updating $node"
    Invoke-Command -ComputerName $node -ArgumentList 45 -ScriptBlock {
        param($days)
        Set-ItemProperty 'HKLM:\Software\Northwind\Reports' -Name RetentionDays -Value $days
    }
}
Start-ClusterGroup ReportsRole
