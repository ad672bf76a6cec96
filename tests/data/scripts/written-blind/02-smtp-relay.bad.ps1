# Loses: Reports is owned by N2, but its key is changed only on N1.
[CmdletBinding()]
param([string]$Relay = 'mail.northwind.example', [int]$Port = 587)

$key = Join-Path 'HKLM:\Software\Northwind' 'Reports'
if ((Get-ClusterResource Reports).State -ne 'Online') {
    throw 'Reports must be online for this change.'
}
Set-ItemProperty $key SmtpHost $Relay
Set-ItemProperty $key SmtpPort $Port
Get-ItemProperty $key | Format-List Smtp*
