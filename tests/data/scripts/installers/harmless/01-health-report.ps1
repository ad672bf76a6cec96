<#
.SYNOPSIS
    Mails the morning HTML health report for a failover cluster.
#>
[CmdletBinding()]
param(
    [string]$Cluster = 'CLU1',
    [string]$OutDir = 'C:\Reports',
    [string[]]$To = 'ops@example.com'
)
Import-Module FailoverClusters -ErrorAction Stop

$css = @'
<style>
body { font: 10pt Segoe UI; }
th { background: #036; color: #fff; }
td, th { padding: 3px 8px; }
</style>
'@
$sections = [ordered]@{
    Nodes     = Get-ClusterNode -Cluster $Cluster | Select-Object Name, State, DynamicWeight
    Roles     = Get-ClusterGroup -Cluster $Cluster | Select-Object Name, OwnerNode, State
    Resources = Get-ClusterResource -Cluster $Cluster | Select-Object Name, OwnerGroup, ResourceType, State
    Networks  = Get-ClusterNetwork -Cluster $Cluster | Select-Object Name, Address, Role, State
}
$body = foreach ($title in $sections.Keys) {
    $sections[$title] | ConvertTo-Html -Fragment -PreContent "<h2>$title</h2>"
}
$failed = @($sections.Resources | Where-Object State -eq 'Failed')
$html = ConvertTo-Html -Head $css -Body ($body -join "`n") | Out-String
$html | Set-Content (Join-Path $OutDir ("{0}-{1:yyyyMMdd}.html" -f $Cluster, (Get-Date)))

$mail = @{
    From       = 'clu1@example.com'
    To         = $To
    Subject    = "$Cluster health: $($failed.Count) failed resource(s)"
    Body       = $html
    BodyAsHtml = $true
    SmtpServer = 'smtp.example.com'
}
Send-MailMessage @mail
