# Orders takes the new hardware (N3/N4); Ledger goes to N1/N2.
$steps = @(
    [pscustomobject]@{ Group = 'ORDERS'; Service = 'Orders Service'; To = 'N3', 'N4' }
    [pscustomobject]@{ Group = 'LEDGER'; Service = 'Ledger Service'; To = 'N1', 'N2' }
)

foreach ($s in $steps) {
    Write-Progress -Activity 'Rack swap' -Status $s.Group
    Stop-ClusterGroup $s.Group
    Set-ClusterOwnerNode -Resource $s.Service -Owners N1, N2, N3, N4
    Move-ClusterGroup $s.Group -Node $s.To[0]
    Set-ClusterOwnerNode -Resource $s.Service -Owners $s.To
    Set-ClusterOwnerNode -Group $s.Group -Owners $s.To
    Start-ClusterGroup $s.Group
}
Get-ClusterGroup ORDERS, LEDGER | ft -a
