# Runs script.ps1 of a folder against the cluster that start.json describes, and writes end.json.
param([Parameter(Mandatory)] [string] $Folder)

. (Join-Path $PSScriptRoot 'cluster.ps1')
. (Join-Path $PSScriptRoot 'machine.ps1')
. (Join-Path $Folder 'cmdlets.ps1')

$start = ConvertFrom-Json ([IO.File]::ReadAllText((Join-Path $Folder 'start.json')))
New-StandIn $start
if ($start.deserialized) { . (Join-Path $PSScriptRoot 'deserialized.ps1') }
$env:COMPUTERNAME = $start.here
$env:TEMP = $Folder
$env:PSModulePath += "$([IO.Path]::PathSeparator)$Folder"
$arguments = @{}
foreach ($one in @($start.arguments.PSObject.Properties)) { $arguments[$one.Name] = $one.Value }

$global:LASTEXITCODE = 0
$failed = $false
try {
    # A table is held back to measure its columns, and `exit` would drop it with all that follows.
    & (Join-Path $Folder 'script.ps1') @arguments | Out-Default
} catch {
    $failed = $true
    [Console]::Error.WriteLine("$_")
}
$status = if ($failed) { 1 } else { $global:LASTEXITCODE }
$end = ConvertTo-Json -InputObject (Get-StandInState) -Depth 8
[IO.File]::WriteAllText((Join-Path $Folder 'end.json'), $end)
exit $status
