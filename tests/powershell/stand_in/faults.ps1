# Runs repair.ps1 once for each of its steps, on a new cluster each time, with a fault just before
# that step: the group moves, or the step fails and the group moves afterwards. Then it reruns the
# script on each node, moves the group back, and runs the script once more.
# A step is a cmdlet that changes something, a call of reg.exe, or a question. Prints JSON.
param([string] $Script, [string] $Group, [string] $Fault, [string[]] $Others, [bool] $Undo)

$origin = $start.here

function Move-TestGroup([string] $Node) {
    $moving = Get-StandInOnly $global:StandIn.Groups $Group
    $to = Get-StandInOnly $global:StandIn.Nodes $Node
    $barred = @(Get-StandInResourcesOf $moving | Where-Object { $_.StandInOwners -notcontains $to })
    if (-not $barred -and $moving.OwnerNode -ne $to) { Move-StandInGroup $moving $to }
    Update-StandInCluster
}

# Every node runs the same file, as from a shared folder.
function Invoke-Script([string] $Path, [string] $Node) {
    $env:COMPUTERNAME = $global:StandIn.Here = $Node
    $global:StandIn.Answers = @('yes') * 9
    $lines = [Collections.Generic.List[string]]::new()
    $status = 0
    try { & $Path -Apply 6>&1 | ForEach-Object { $lines.Add("$_") } } catch { $status = 1; $lines.Add("$_") }
    $global:StandIn.Hook = $null
    $state = Get-StandInState
    $state.status, $state.output, $state.errors = $status, ($lines -join "`n"), ''
    $state
}

function Invoke-Scenario([int] $At) {
    New-StandIn $start
    $folder = [IO.Directory]::CreateDirectory((Join-Path $env:TEMP "$Fault-$At")).FullName
    $path = Join-Path $folder 'repair.ps1'
    [IO.File]::WriteAllText($path, $Script)
    if ($Undo) {
        $null = Invoke-Script $path $origin
        $path = Join-Path $folder 'way-back.ps1'
    }
    $global:Trial = @{ Fault = $Fault; Before = $At; Step = ''; To = $Others[0] }
    $global:StandIn.Hook = {
        param($Name)
        if ($global:Trial.Before-- -ne 0) { return }
        $global:Trial.Step = $Name
        if ($global:Trial.Fault -eq 'move') { Move-TestGroup $global:Trial.To }
        if ($global:Trial.Fault -eq 'fail') { throw 'injected failure' }
    }
    $first = Invoke-Script $path $origin
    if (-not $global:Trial.Step) { return }
    $reruns = @{}
    if ($Fault -eq 'fail') { Move-TestGroup $Others[0] }
    $nodes = if ($Undo) { $origin } else { $Others + $origin }
    foreach ($node in $nodes) { $reruns[$node] = Invoke-Script $path $node }
    Move-TestGroup $origin
    @{ step = $global:Trial.Step; first = $first; reruns = $reruns; last = Invoke-Script $path $origin }
}

$scenarios = for ($at = 0; ($scenario = Invoke-Scenario $at); $at++) { $scenario }
[Console]::WriteLine((ConvertTo-Json -InputObject @($scenarios) -Depth 12 -Compress))
$global:LASTEXITCODE = 0
