$manifest = @'
{
  "product": "Fabrikam Suite 9",
  "components": [
    { "resource": "Orders Service", "keys": [ "SOFTWARE\\Fabrikam\\OrdersWeb" ] },
    { "resource": "Ledger Service", "keys": [ "SOFTWARE\\Fabrikam\\Tax", "Software\\FABRIKAM\\ordersweb\\Posting" ] }
  ]
}
'@ | ConvertFrom-Json

Write-Host "Configuring $($manifest.product)"
foreach ($c in $manifest.components) {
    $node = (Get-ClusterResource -Cluster CLU1 -Name $c.resource).OwnerNode.Name
    Invoke-Command -ComputerName $node -ArgumentList $c.resource, $c.keys -ScriptBlock {
        param($name, $keys)
        foreach ($k in $keys) {
            if (!(Test-Path "HKLM:\$k")) { $null = New-Item "HKLM:\$k" -Force }
            FailoverClusters\Add-ClusterCheckpoint -ResourceName $name -RegistryCheckpoint $k
        }
    }
}
