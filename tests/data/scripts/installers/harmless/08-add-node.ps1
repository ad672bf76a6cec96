param([string]$NewNode = 'N5', [string]$Cluster = 'CLU1')
Start-Transcript -Path "$env:TEMP\add-$NewNode.log"
try {
    if (-not (Test-Connection $NewNode -Count 2 -Quiet)) { throw "$NewNode does not answer" }

    $r = Install-WindowsFeature -ComputerName $NewNode -Name Failover-Clustering, Multipath-IO -IncludeManagementTools
    if ($r.RestartNeeded -eq 'Yes') { Restart-Computer $NewNode -Wait -For WinRM -Force }

    $all = @((Get-ClusterNode -Cluster $Cluster).Name) + $NewNode
    $report = Test-Cluster -Node $all -Ignore Storage
    Write-Host "Validation report: $($report.FullName)"

    if ((Read-Host 'Join the node? (y/n)') -eq 'y') {
        Add-ClusterNode -Cluster $Cluster -Name $NewNode -NoStorage -ErrorAction Stop
        Get-ClusterNode -Cluster $Cluster
    }
}
catch { Write-Error "Join failed: $_" }
finally { Stop-Transcript }
