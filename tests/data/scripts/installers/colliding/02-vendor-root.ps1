<#
.SYNOPSIS
    Fabrikam Orders post-install step for clustered servers.
#>
param(
    [string]$Resource = 'Orders Service',
    [string]$ProductKey = 'HKLM:\SOFTWARE\Fabrikam\Orders'
)
# From 7.0 the licence is stored one level above the product key.
$vendorKey = Split-Path $ProductKey -Parent
Set-ItemProperty -Path $vendorKey -Name LicenceServer -Value 'licence.example.com'

$checkpoint = @{
    ResourceName       = $Resource
    RegistryCheckpoint = $vendorKey -replace '^HKLM:\\'
}
Add-ClusterCheckpoint @checkpoint
Write-Host "Cluster configuration of $Resource is complete."
