# Correct: values on the parent Northwind key are outside both checkpoints, and are set on both nodes.
$roles = Get-ClusterGroup | Where-Object Name -in 'OrdersRole', 'ReportsRole'
$roles | Stop-ClusterGroup

'N1', 'N2' | ForEach-Object {
    Invoke-Command -ComputerName $_ -ScriptBlock {
        Set-ItemProperty -Path 'HKLM:\Software\Northwind' -Name SupportContract -Value 'NW-88213'
    }
}

$roles | Start-ClusterGroup
