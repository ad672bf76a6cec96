Import-Module ClusterAwareUpdating

Test-CauSetup -ClusterName CLU1 | Format-Table -AutoSize

if (Get-CauClusterRole -ClusterName CLU1 -ErrorAction SilentlyContinue) {
    Set-CauClusterRole -ClusterName CLU1 -DaysOfWeek Sunday -WeeksOfMonth 3 -Force
}
else {
    Add-CauClusterRole -ClusterName CLU1 `
        -CauPluginName Microsoft.WindowsUpdatePlugin `
        -DaysOfWeek Sunday -WeeksOfMonth 3 `
        -MaxFailedNodes 1 -MaxRetriesPerNode 2 `
        -RequireAllNodesOnline -EnableFirewallRules -Force
}

Invoke-CauScan -ClusterName CLU1 | Group-Object NodeName | Select-Object Name, Count
Get-CauReport -ClusterName CLU1 -Last -Detailed |
    Export-CauReport -Format Html -Path C:\Reports\cau-last.html -Force
