<#
  Lists the registry checkpoints and compares the application's settings across nodes.
  Read only. Missing entries can be put back with Add-ClusterCheckpoint.
#>
Get-ClusterResource | ForEach-Object {
    $found = Get-ClusterCheckpoint -ResourceName $_.Name
    [pscustomobject]@{
        Resource    = $_.Name
        Owners      = (Get-ClusterOwnerNode -Resource $_.Name).OwnerNodes.Name -join ','
        Checkpoints = $found.Name -join '; '
    }
} | Format-Table -AutoSize

foreach ($node in Get-ClusterNode) {
    $hklm = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $node.Name)
    foreach ($app in 'Orders', 'Ledger') {
        $key = $hklm.OpenSubKey("SOFTWARE\Fabrikam\$app")
        if ($key) { '{0,-4} {1,-8} {2}' -f $node.Name, $app, $key.GetValue('Version') }
        else { Write-Warning "$app has never run on $($node.Name)" }
    }
    $hklm.Close()
}
