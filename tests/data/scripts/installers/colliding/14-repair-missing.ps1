# Nightly compliance job: puts back anything that is missing from the baseline.
[xml]$baseline = @'
<baseline root="SOFTWARE\Fabrikam">
  <resource name="Orders Service" key="Orders" />
  <resource name="Ledger Service" key="Ledger" />
  <resource name="Orders Disk" key="Orders\Paths" />
</baseline>
'@
$cim = @{ Namespace = 'root/MSCluster'; ClassName = 'MSCluster_Resource' }

foreach ($entry in $baseline.baseline.resource) {
    $want = Join-Path $baseline.baseline.root $entry.key
    $have = (Get-ClusterCheckpoint -ResourceName $entry.name).Name
    if ($want -in $have) { continue }

    Get-CimInstance @cim -Filter "Name = '$($entry.name)'" |
        Invoke-CimMethod -MethodName AddRegistryCheckpoint -Arguments @{ CheckpointName = $want }
    Write-Output "Repaired $($entry.name)"
}
