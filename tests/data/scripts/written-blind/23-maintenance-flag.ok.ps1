# Correct: the flag is set before the stop and cleared after the start, both while online.
$ErrorActionPreference = 'Stop'
Push-Location 'HKLM:\Software\Northwind\Orders'
try {
    Set-ItemProperty . -Name AcceptNewOrders -Value 0
    while (Get-ChildItem 'O:\Spool' -File) { Start-Sleep -Seconds 5 }

    Stop-ClusterResource Orders
    Optimize-Volume -DriveLetter O -ReTrim
    Start-ClusterResource Orders

    Set-ItemProperty . -Name AcceptNewOrders -Value 1
}
finally {
    Pop-Location
}
