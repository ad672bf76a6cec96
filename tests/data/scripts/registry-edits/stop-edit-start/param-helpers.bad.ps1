param($Res,$Disk)
function Stop-It($Name) { Stop-ClusterResource $Name }
function Start-It($Name) { Start-ClusterResource $Name }
Stop-It $Res
Start-It $Disk
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
Start-It $Res
