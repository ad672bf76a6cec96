switch ((Get-ClusterResource Payroll).State) {
 'Online' { throw 'stop first' }
 default { Set-ItemProperty HKLM:\SOFTWARE\Acme\Payroll -Name Port -Value 1434 }
}
