# Correct: the Reports value is written on whichever node owns it, while it is online.
param([string]$From = 'reports@northwind.example')
$ErrorActionPreference = 'Stop'

$resource = Get-ClusterResource -Name Reports
if ($resource.State -ne 'Online') { throw 'Reports is not online' }

Invoke-Command -ComputerName $resource.OwnerNode.Name -ScriptBlock {
    Set-ItemProperty 'HKLM:\Software\Northwind\Reports' -Name MailFrom -Value $using:From
}
$resource | Stop-ClusterResource | Start-ClusterResource
