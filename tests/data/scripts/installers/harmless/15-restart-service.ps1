param(
    [ValidateSet('Orders Service', 'Ledger Service')]
    [string]$Resource = 'Orders Service',
    [int]$Attempts = 3
)
# Go through the cluster: Restart-Service would be counted as a failure.
$res = Get-ClusterResource -Name $Resource
Write-Host "Recycling $Resource on $($res.OwnerNode)"
$res | Stop-ClusterResource -Wait 120 | Out-Null

for ($i = 1; $i -le $Attempts; $i++) {
    try {
        Start-ClusterResource -Name $Resource -Wait 120 -ErrorAction Stop | Out-Null
        if ((Get-ClusterResource $Resource).State -eq 'Online') { exit 0 }
    } catch {
        Write-Warning "Attempt ${i}: $($_.Exception.Message)"
        Start-Sleep -Seconds (10 * $i)
    }
}
Write-Warning 'Will not start here, failing the role over.'
Move-ClusterGroup -Name $res.OwnerGroup.Name
Start-ClusterGroup -Name $res.OwnerGroup.Name
