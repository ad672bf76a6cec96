# Correct: files are copied offline, but the version is recorded only once Orders is online again.
param([string]$Source = 'C:\Staging\Orders-5.3', [string]$Version = '5.3.0')
$ErrorActionPreference = 'Stop'

function Write-Step([string]$Text) { Write-Host "[$(Get-Date -Format T)] $Text" }

Write-Step 'Stopping Orders'
Stop-ClusterResource Orders | Out-Null
try {
    Copy-Item "$Source\*" 'O:\App' -Recurse -Force
}
finally {
    Write-Step 'Starting Orders'
    Start-ClusterResource Orders | Out-Null
}
Set-ItemProperty 'Registry::HKEY_LOCAL_MACHINE\Software\Northwind\Orders' InstalledVersion $Version
Write-Step "Installed $Version"
