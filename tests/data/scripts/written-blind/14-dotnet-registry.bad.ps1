# Loses: the .NET registry write happens with OrdersRole offline.
param([Parameter(Mandatory)][string]$Thumbprint)

$role = Get-ClusterGroup OrdersRole
Stop-ClusterGroup -InputObject $role | Out-Null
$k = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\Northwind\Orders', $true)
try {
    $k.SetValue('CertificateThumbprint', $Thumbprint.ToUpper(), [Microsoft.Win32.RegistryValueKind]::String)
}
finally {
    $k.Close()
    Start-ClusterGroup -InputObject $role | Out-Null
}
