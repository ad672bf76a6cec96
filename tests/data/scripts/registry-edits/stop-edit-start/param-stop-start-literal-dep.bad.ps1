param($Res,$Disk)
Stop-ClusterResource $Res
Start-ClusterResource $Disk
Set-ItemProperty -Path HKLM:\Software\Acme\Payroll -Name Port -Value 1
Start-ClusterResource $Res
