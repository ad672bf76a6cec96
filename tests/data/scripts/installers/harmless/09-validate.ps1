# Quarterly validation. Storage tests are left out, they take disks offline.
$archive = '\\fs01.example.com\ops\validation'
$options = @{
    Cluster         = 'CLU1'
    Include         = 'Cluster Configuration', 'Inventory', 'Network', 'System Configuration'
    ReportName      = Join-Path $env:TEMP "CLU1-$(Get-Date -f yyyy-MM-dd)"
    WarningVariable = 'findings'
}
$report = Test-Cluster @options
Copy-Item -LiteralPath $report.FullName -Destination $archive

if ($findings) {
    $findings | % { Write-Host " - $_" -ForegroundColor Yellow }
}
gci $archive -Filter *.htm |
    sort LastWriteTime -Descending |
    select -Skip 12 |
    rm -Force
