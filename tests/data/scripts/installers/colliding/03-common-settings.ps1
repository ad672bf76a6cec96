function Protect-AppKey {
    [CmdletBinding()]
    param(
        [Parameter(ValueFromPipeline)]$Resource,
        [string]$SubKey
    )
    process {
        $key = "SOFTWARE\Fabrikam\$SubKey"
        if ((Get-ClusterCheckpoint -ResourceName $Resource.Name).Name -contains $key) {
            Write-Verbose "$($Resource.Name) already has $key"
            return
        }
        icm $Resource.OwnerNode.Name { New-Item "HKLM:\$using:key" -ErrorAction Ignore | Out-Null }
        Add-ClusterCheckpoint -ResourceName $Resource.Name -RegistryCheckpoint $key
    }
}

Get-ClusterResource | ? Name -like '* Service' | Protect-AppKey -SubKey Telemetry -Verbose
