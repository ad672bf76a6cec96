# Loses: the Reset action deletes checkpointed values while Orders is offline, so they reappear.
param([Parameter(Mandatory)][ValidateSet('Status', 'Trace', 'Reset')][string]$Action)
$key = 'HKLM:\Software\Northwind\Orders'

switch ($Action) {
    'Status' { Get-ClusterResource Orders | Format-List Name, State, OwnerNode }
    'Trace'  { Set-ItemProperty $key -Name TraceFlags -Value 255 }
    'Reset'  {
        Stop-ClusterResource Orders
        'TraceFlags', 'TraceFile' | ForEach-Object {
            Remove-ItemProperty $key -Name $_ -ErrorAction SilentlyContinue
        }
        Start-ClusterResource Orders
    }
}
