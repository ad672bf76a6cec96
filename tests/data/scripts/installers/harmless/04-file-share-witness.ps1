param(
    [string]$FileServer = 'fs01.example.com',
    [string]$ShareName = 'CLU1-Witness$'
)
$before = Get-ClusterQuorum -Cluster CLU1
Write-Host "Current witness: $($before.QuorumResource)"

Invoke-Command -ComputerName $FileServer -ArgumentList $ShareName -ScriptBlock {
    param($name)
    $dir = New-Item -ItemType Directory -Path 'D:\Witness\CLU1' -Force
    if (-not (Get-SmbShare -Name $name -ErrorAction SilentlyContinue)) {
        New-SmbShare -Name $name -Path $dir.FullName -FullAccess 'EXAMPLE\CLU1$'
    }
    icacls $dir.FullName /grant 'EXAMPLE\CLU1$:(OI)(CI)F'
}

Set-ClusterQuorum -Cluster CLU1 -FileShareWitness "\\$FileServer\$ShareName"
Get-ClusterNode -Cluster CLU1 | ft Name, NodeWeight, DynamicWeight -AutoSize
