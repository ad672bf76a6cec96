$r = Get-ClusterResource Payroll
if (-not $r -or $r.State -ne 'Offline') { throw 'stop it first' }
Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434
