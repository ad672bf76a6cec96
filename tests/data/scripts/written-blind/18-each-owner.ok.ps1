# Correct: each product is changed on its own owner while online, then restarted.
param([string]$Collector = 'logs.northwind.example')
$ErrorActionPreference = 'Stop'

foreach ($name in 'Orders', 'Reports') {
    $res = Get-ClusterResource -Name $name
    if ($res.State -ne 'Online') {
        Write-Warning "Skipping $name, it is $($res.State)"
        continue
    }
    Invoke-Command -ComputerName $res.OwnerNode.Name -ArgumentList $name, $Collector {
        param($product, $target)
        Set-ItemProperty "HKLM:\Software\Northwind\$product" -Name LogCollector -Value $target
    }
    Stop-ClusterResource -Name $name
    Start-ClusterResource -Name $name
}
