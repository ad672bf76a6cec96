# Loses: the whole role is stopped while the table of settings is applied.
$settings = [ordered]@{
    BatchSize    = 250
    RetryCount   = 5
    QueueTimeout = 90
}
$root = 'HKLM:\Software\Northwind\Orders'

Start-Transcript -Path "$env:TEMP\orders-tuning.log" -Append
try {
    Stop-ClusterGroup -Name OrdersRole -ErrorAction Stop
    foreach ($entry in $settings.GetEnumerator()) {
        New-ItemProperty -Path $root -Name $entry.Key -Value $entry.Value -PropertyType DWord -Force | Out-Null
        Write-Output ('{0} = {1}' -f $entry.Key, $entry.Value)
    }
}
catch {
    Write-Warning "Tuning failed: $_"
}
finally {
    Start-ClusterGroup -Name OrdersRole
    Stop-Transcript
}
