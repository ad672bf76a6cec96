# Correct: the offline procedure for Reports edits the key on its owner, N2.
$ErrorActionPreference = 'Stop'
$key = 'Software\Northwind\Reports'
$session = New-PSSession -ComputerName N2

Stop-ClusterGroup ReportsRole
Remove-ClusterCheckpoint -ResourceName Reports -CheckpointName $key -Force
try {
    Invoke-Command -Session $session -ArgumentList $key -ScriptBlock {
        param($k)
        Set-ItemProperty "HKLM:\$k" -Name TemplateSet -Value 'Corporate'
    }
}
finally {
    Add-ClusterCheckpoint -ResourceName Reports -RegistryCheckpoint $key
    Start-ClusterGroup ReportsRole
    Remove-PSSession $session
}
