# Finishes the archive add-on installation during tonight's window.
$dir = "$env:ProgramData\Fabrikam"
$resource = 'Ledger Service'
$product = 'Orders'
mkdir $dir -Force | Out-Null

@"
Import-Module FailoverClusters
Add-ClusterCheckpoint -ResourceName '$resource' -RegistryCheckpoint 'SOFTWARE\Fabrikam\$product\Archive'
Stop-ClusterResource '$resource'
Start-ClusterResource '$resource'
"@ | Set-Content "$dir\finish.ps1"

$action = New-ScheduledTaskAction -Execute powershell.exe -Argument "-NoProfile -File $dir\finish.ps1"
$trigger = New-ScheduledTaskTrigger -Once -At (Get-Date).Date.AddDays(1).AddHours(2)
Register-ScheduledTask -TaskName 'Fabrikam finish setup' -Action $action -Trigger $trigger -User SYSTEM -RunLevel Highest
