# Correct: only Reports is stopped; Orders stays online on N1 while its key is changed.
$ErrorActionPreference = 'Stop'
Write-Output 'Pausing reporting while the export feed changes'
Stop-ClusterGroup -Name ReportsRole

$feed = @{ FeedVersion = 3; FeedBatch = 500 }
foreach ($name in $feed.Keys) {
    Set-ItemProperty -Path HKLM:\Software\Northwind\Orders -Name $name -Value $feed[$name]
}

Start-ClusterGroup -Name ReportsRole
