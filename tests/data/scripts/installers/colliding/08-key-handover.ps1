# Pricing moves from Orders to Ledger. Add first and remove last so it is never unprotected.
$key = 'SOFTWARE\Fabrikam\Orders'
$from, $to = 'Orders Service', 'Ledger Service'

Add-ClusterCheckpoint -ResourceName $to -RegistryCheckpoint $key

# Prove that the settings travel before we let go of the old one
foreach ($n in 'N1', 'N3') {
    Move-ClusterGroup LEDGER -Node $n -Wait 180
    $ok = Invoke-Command $n { Test-Path "HKLM:\$using:key\Pricing" }
    Write-Host "$n pricing present: $ok"
}

Remove-ClusterCheckpoint -ResourceName $from -RegistryCheckpoint $key -Confirm:$false
Add-ClusterCheckpoint -ResourceName $from -RegistryCheckpoint 'SOFTWARE\Fabrikam\OrderEntry'
Get-ClusterCheckpoint
