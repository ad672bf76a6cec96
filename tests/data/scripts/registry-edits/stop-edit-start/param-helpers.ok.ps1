param($Role)
function Stop-It($Name) { Stop-ClusterGroup $Name }
function Start-It($Group) { Start-ClusterGroup $Group }
Stop-It $Role
Start-It $Role
Set-ItemProperty HKLM:\Software\Acme\Payroll -Name A -Value 1
