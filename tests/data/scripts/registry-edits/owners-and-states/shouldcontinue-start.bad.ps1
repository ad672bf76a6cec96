[CmdletBinding()] param()
Stop-ClusterResource Payroll
if ($PSCmdlet.ShouldContinue('Start Payroll now?','Start')) { Start-ClusterResource Payroll }
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1434
