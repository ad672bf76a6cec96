# Second Orders instance for the export business
param([string]$Instance = 'Export', [string]$Address = '192.0.2.61')

$svc = "FabOrders$Instance"
Invoke-Command -ComputerName (Get-ClusterNode).Name {
    New-Service -Name $using:svc -StartupType Manual `
        -BinaryPathName "C:\Fabrikam\orders.exe /instance:$using:Instance"
    New-Item "HKLM:\SOFTWARE\Fabrikam\Orders\Instances\$using:Instance" -Force
}

$role = @{
    Name          = "ORDERS-$($Instance.ToUpper())"
    ServiceName   = $svc
    StaticAddress = $Address
    CheckpointKey = "SOFTWARE\Fabrikam\Orders\Instances\$Instance"
}
Add-ClusterGenericServiceRole @role
