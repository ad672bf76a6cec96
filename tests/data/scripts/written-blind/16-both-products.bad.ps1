# Loses: the loop edits both products on N1, but Reports runs on N2.
param([string]$Proxy = 'proxy.northwind.example:3128')

function Write-Log($Message) {
    "$(Get-Date -Format u) $Message" | Add-Content "$env:TEMP\proxy-change.log"
}

foreach ($product in 'Orders', 'Reports') {
    $path = 'HKLM:\Software\Northwind\{0}' -f $product
    Set-ItemProperty -LiteralPath $path -Name Proxy -Value $Proxy
    Write-Log "$product now uses $Proxy"
}
