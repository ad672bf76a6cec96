foreach ($r in 'Payroll') {
 Stop-ClusterResource $r
 try { Copy-Item C:\new D:\app -ErrorAction Stop; Start-ClusterResource $r } catch { Write-Warning $_ }
 Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
}
