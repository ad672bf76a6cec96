# Correct: it only reads the keys and the checkpoints, and writes a CSV file.
param([string]$OutFile = "$env:TEMP\northwind-drift.csv")

Get-ClusterCheckpoint | Format-Table -AutoSize
Invoke-Command -ComputerName N1, N2 {
    foreach ($app in 'Orders', 'Reports') {
        $key = Get-Item "HKLM:\Software\Northwind\$app"
        foreach ($name in $key.GetValueNames()) {
            [pscustomobject]@{ App = $app; Name = $name; Value = $key.GetValue($name) }
        }
    }
} | Sort-Object App, Name | Export-Csv $OutFile -NoTypeInformation
