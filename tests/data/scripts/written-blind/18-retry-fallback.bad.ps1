# Loses: if the first attempt fails, Orders is stopped and the retry is written offline.
$key = 'HKLM:\Software\Northwind\Orders'
$done = $false

for ($attempt = 1; $attempt -le 3 -and -not $done; $attempt++) {
    try {
        Copy-Item 'C:\Staging\prices.dat' 'O:\Data\prices.dat' -Force -ErrorAction Stop
        Set-ItemProperty $key -Name PriceListVersion -Value 42 -ErrorAction Stop
        $done = $true
    }
    catch {
        Write-Warning "Attempt $attempt failed, the file is probably in use"
        Stop-ClusterResource Orders | Out-Null
        Start-Sleep -Seconds (5 * $attempt)
    }
}
Start-ClusterResource Orders
