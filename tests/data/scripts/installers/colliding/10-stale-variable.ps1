# Give each application its own reporting key.
$apps = @(
    @{ Name = 'Orders'; Reports = 'OrderReports' }
    @{ Name = 'Ledger'; Report  = 'LedgerReports' }
)
Set-Alias addcp Add-ClusterCheckpoint

foreach ($app in $apps) {
    if ($app.Reports) {
        $key = 'SOFTWARE\Fabrikam\{0}' -f $app.Reports
    }
    $res = Get-ClusterResource "$($app.Name) Service"
    if ($res) {
        addcp -ResourceName $res.Name -Reg $key
        Write-Host "$($app.Name): reporting settings protected"
    }
}
