# Loses: the installer records its version in the checkpointed key before it resumes Orders.
param([string]$Source = 'C:\Staging\Orders-5.2', [string]$Version = '5.2.0')
$ErrorActionPreference = 'Stop'
$script:App = @{
    Resource = 'Orders'
    Key      = 'Registry::HKEY_LOCAL_MACHINE\Software\Northwind\Orders'
    Home     = 'O:\App'
}

function Suspend-App { $null = Stop-ClusterResource -Name $script:App.Resource }
function Resume-App { $null = Start-ClusterResource -Name $script:App.Resource }
function Copy-Payload { Copy-Item "$Source\*" $script:App.Home -Recurse -Force }
function Register-Version([string]$Number) {
    Set-ItemProperty -Path $script:App.Key -Name InstalledVersion -Value $Number
}

Suspend-App
Copy-Payload
Register-Version $Version
Resume-App
