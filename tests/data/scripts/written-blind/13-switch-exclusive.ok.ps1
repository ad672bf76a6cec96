# Correct: stopping and configuring are separate actions, and Configure refuses unless Orders is online here.
param([Parameter(Mandatory)][ValidateSet('Stop', 'Start', 'Configure')][string]$Action, [int]$Timeout = 60)

switch ($Action) {
    'Stop'  { Stop-ClusterResource Orders }
    'Start' { Start-ClusterResource Orders }
    'Configure' {
        $r = Get-ClusterResource Orders
        if ($r.State -ne 'Online' -or $r.OwnerNode.Name -ne $env:COMPUTERNAME) {
            throw 'Run this on the owner while Orders is online.'
        }
        Set-ItemProperty HKLM:\Software\Northwind\Orders -Name Timeout -Value $Timeout
    }
}
