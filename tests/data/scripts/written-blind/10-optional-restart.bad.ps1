# Loses: with -Restart the resource is stopped before the write, and the start discards it.
param(
    [ValidateSet('Error', 'Info', 'Debug')][string]$Level = 'Info',
    [switch]$Restart
)

if ($Restart) { Stop-ClusterResource -Name Orders }

$splat = @{
    Path  = 'HKLM:\Software\Northwind\Orders'
    Name  = 'LogLevel'
    Value = $Level
}
Set-ItemProperty @splat

if ($Restart) { Start-ClusterResource -Name Orders }
