<#
Repairs a cluster design. Written by: clusckpt review --format powershell

READ IT BEFORE YOU RUN IT. What it changes stands at its end, group by group; above that is how.
Its authors have no Windows cluster and have not run it on one.

As it is, it changes nothing: it tells its steps and, on a node, what is not as it was reviewed.

-Apply  repairs the groups that are on this node; run it on each node that it names, as an
        administrator. If anything here is not as it was reviewed, it changes nothing. It saves the
        keys and lists of checkpoints beside itself, writes way-back.ps1, and asks before a group
        goes offline. Where it stops it says why; run it again, and it goes on from there.
        If a group moves before its keys are checkpointed, the script stops: leave its resources as
        they are, move the group back, and run the script again on the node where it began.
-Back   undoes on this node what was done there. way-back.ps1 is this script with -Back. It copies
        the new key over the old one and deletes nothing, because others may use the old key. So it
        brings back values and subkeys that were deleted from the new key since the repair.

powershell.exe -NoProfile -ExecutionPolicy Bypass -File repair.ps1 -Apply
#>
#Requires -Version 5.1
param([switch] $Apply, [switch] $Back)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$OnNode = try { @(Get-ClusterNode | ForEach-Object { "$($_.Name)" }) -contains $env:COMPUTERNAME } catch { $false }

#region The cluster. Cmdlets may take a name for a wildcard, so things are looked up by their names.

function Get-Named($All, [string] $Name) {
    $found = @($All | Where-Object { "$($_.Name)" -eq $Name })
    if ($found.Count -ne 1) { throw "the cluster has $($found.Count) of the name $Name" }
    $found[0]
}

function Get-Resource([string] $Name) { Get-Named (Get-ClusterResource) $Name }

function Test-Online([string] $Name) {
    $late = (Get-Date).AddMinutes(10)
    while ("$((Get-Resource $Name).State)" -match 'Pending') {
        if ((Get-Date) -gt $late) { throw "$Name is still pending after ten minutes" }
        Start-Sleep -Seconds 1
    }
    "$((Get-Resource $Name).State)" -eq 'Online'
}

function Get-Node([string] $Group) { "$((Get-Named (Get-ClusterGroup) $Group).OwnerNode)" }

function Test-Owner($Plan) { $OnNode -and (Get-Node $Plan.Group) -eq $env:COMPUTERNAME }

# The script reads and writes this node's registry, but the cluster checkpoints that of the owner.
function Assert-Owner($Plan) {
    $owner = Get-Node $Plan.Group
    if ($owner -eq $env:COMPUTERNAME) { return }
    throw ("$($Plan.Group) has moved to $owner, and its keys are on $env:COMPUTERNAME. " +
        "Do not bring its resources online there: move the group back to $env:COMPUTERNAME")
}

function Get-GroupMember($Plan) { Get-ClusterResource | Where-Object { "$($_.OwnerGroup)" -eq $Plan.Group } }

function Get-PossibleOwner([string] $Name) {
    Get-Resource $Name | Get-ClusterOwnerNode | ForEach-Object { $_.OwnerNodes } | ForEach-Object { "$_" }
}

# What needs some resources, directly or not, and so goes offline with them.
function Get-Dependent($Plan, [string[]] $Names) {
    $needs = @{}
    foreach ($one in Get-GroupMember $Plan) {
        $listed = $one | Get-ClusterResourceDependency | ForEach-Object { $_.DependencyExpression }
        $needs["$($one.Name)"] = "$listed"
    }
    $found = @($Names)
    for ($at = 0; $at -lt $found.Count; $at++) {
        $needed = "[$($found[$at])]"
        $found += @($needs.Keys | Where-Object {
            $found -notcontains $_ -and $needs[$_].IndexOf($needed, [StringComparison]::OrdinalIgnoreCase) -ge 0
        })
    }
    $found | Select-Object -Skip $Names.Count
}

#endregion
#region Checkpoints. A key is written as its path, a key container as Type\Provider\Container.

# The cluster may not show the type of a container, so it is compared without.
function Get-ListedName([string] $Name) { $Name -replace '^[0-9]+\\', '\' }

function Get-Checkpoint([string] $Resource) {
    $found = Get-Resource $Resource
    $found | Get-ClusterCheckpoint -RegistryCheckpoint | ForEach-Object { "$($_.Name)" }
    $found | Get-ClusterCheckpoint -CryptoCheckpoint | ForEach-Object { "\$($_.Name)\$($_.Key)" }
}

function Test-Checkpoint($Change, [string] $Name) {
    @(Get-Checkpoint $Change.Resource) -contains (Get-ListedName $Name)
}

function Add-Checkpoint($Change, [string] $Name) {
    $resource = Get-Resource $Change.Resource
    if ($Change.Kind -eq 'registry') { return $resource | Add-ClusterCheckpoint -RegistryCheckpoint $Name }
    $type, $provider, $container = $Name.Split([char[]] '\', 3)
    $parts = @{ CryptoCheckpointType = $type; CryptoCheckpointName = $provider; CryptoCheckpointKey = $container }
    $resource | Add-ClusterCheckpoint @parts
}

# Remove-ClusterCheckpoint is told the provider of a container and no more: there must be one only.
function Test-OnlyContainer($Change, [string] $Name) {
    $provider = $Name.Split('\')[1]
    $listed = Get-Resource $Change.Resource | Get-ClusterCheckpoint -CryptoCheckpoint
    $alike = @($listed | Where-Object { "$($_.Name)" -eq $provider })
    $provider -and $alike.Count -eq 1 -and "\$provider\$($alike[0].Key)" -eq (Get-ListedName $Name)
}

# -Force, because you were asked before. A name is told as a wildcard for itself first, and as it is
# only if it is no wildcard for another one.
function Remove-Checkpoint($Change, [string] $Name) {
    $kind, $called = @{ RegistryCheckpoint = $true }, $Name
    if ($Change.Kind -eq 'crypto') {
        if (-not (Test-OnlyContainer $Change $Name)) { throw "other containers would be removed with $Name" }
        $kind, $called = @{ CryptoCheckpoint = $true }, $Name.Split('\')[1]
    }
    $problem = ''
    foreach ($told in [WildcardPattern]::Escape($called), $called) {
        if (-not (Test-Checkpoint $Change $Name)) { return }
        try {
            $others = @(Get-Checkpoint $Change.Resource | Where-Object { $_ -ne $Name -and $_ -like $told })
            if ($others) { throw "$($others -join ', ') would be removed with it" }
            Get-Resource $Change.Resource | Remove-ClusterCheckpoint @kind -CheckpointName $told -Force
        } catch { $problem = "$_" }
    }
    if (Test-Checkpoint $Change $Name) { throw "$Name was not removed. $problem" }
}

# Adding a checkpoint stores the key of the node that owns the group at that moment. The mark stays
# until the owner is known to have been this node.
function Save-Checkpoint($Plan, $Change, [string] $Name, [string] $Mark) {
    $registry = $Change.Kind -eq 'registry'
    if ($registry -and -not (Test-Key $Name)) { throw "there is no key HKLM\$Name on this node" }
    if (Test-Online $Change.Resource) {
        Assert-Yes "$($Change.Resource) was started meanwhile. Does $Name on this node hold its latest data?"
    }
    Set-Mark $Plan $Mark
    Remove-OwnedCheckpoint $Plan $Change $Name
    if ($Back) { Remove-OwnedCheckpoint $Plan $Change $Change.Listed }
    Assert-Owner $Plan
    Add-Checkpoint $Change $Name
    try { Assert-Owner $Plan } catch {
        # The next online would restore the other node's key over the good one.
        Remove-Checkpoint $Change $Name
        throw
    }
    Clear-Mark $Plan $Mark
}

function Remove-OwnedCheckpoint($Plan, $Change, [string] $Name) {
    if (-not (Test-Checkpoint $Change $Name)) { return }
    Assert-Owner $Plan
    Remove-Checkpoint $Change $Name
}

function Get-CaptureMark($Plan, $Change) { "capture-$([array]::IndexOf($Plan.Changes, $Change))" }

# The new key is checkpointed before the old checkpoint goes, so the cluster always has a copy. A
# container can only be removed while it is the only one of its provider, so it goes first, and
# comes back if the new one cannot be added.
function Switch-Checkpoint($Plan, $Change, [string] $Old, [string] $New) {
    $mark = Get-CaptureMark $Plan $Change
    $listed = (Test-Checkpoint $Change $New) -or ($Back -and (Test-Checkpoint $Change $Change.Listed))
    if (-not $listed -or (Test-File $Plan $mark)) {
        Assert-Owner $Plan
        $first = $Change.Kind -eq 'crypto' -and (Test-Checkpoint $Change $Old)
        if ($first) { Remove-Checkpoint $Change $Old }
        try { Save-Checkpoint $Plan $Change $New $mark } catch {
            if ($first -and (Test-Owner $Plan) -and -not (Test-Checkpoint $Change $New)) { Add-Checkpoint $Change $Old }
            throw
        }
    }
    Remove-OwnedCheckpoint $Plan $Change $Old
}

#endregion
#region The registry of this node, in its 64-bit view, in which every key has a path

# It closes the key at once: the cluster cannot restore one that is open.
function Test-Key([string] $Key) {
    $found = [Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', 'Registry64').OpenSubKey($Key)
    if ($null -eq $found) { return $false }
    $found.Close()
    $true
}

function Invoke-Reg {
    $null = reg.exe @args /reg:64
    if ($LASTEXITCODE -ne 0) { throw "reg.exe $args has failed" }
}

function Save-Key($Plan, [string] $Key) {
    if (-not (Test-Key $Key)) { return }
    Invoke-Reg export "HKLM\$Key" (Get-File $Plan "$(Get-Date -Format yyyyMMdd-HHmmss)-$([guid]::NewGuid()).reg") /y
}

# A new key that is there is from an earlier run, after which nobody came to use it. An old one stays
# in place under the copy, because others may have it open.
function Copy-Key($Plan, [string] $From, [string] $To) {
    Save-Key $Plan $To
    Assert-Owner $Plan
    if (-not $Back -and (Test-Key $To)) { Invoke-Reg delete "HKLM\$To" /f; Assert-Owner $Plan }
    Invoke-Reg copy "HKLM\$From" "HKLM\$To" /s /f
}

#endregion
#region What is not as it was reviewed

function Compare-List([string] $Of, $Reviewed, $Now) {
    $Reviewed | Where-Object { $Now -notcontains $_ } | ForEach-Object { "$Of no longer has $_" }
    $Now | Where-Object { $Reviewed -notcontains $_ } | ForEach-Object { "$Of now has $_" }
}

function Get-Difference($Plan) {
    $node, $members = (Get-Node $Plan.Group), @(Get-GroupMember $Plan | ForEach-Object { "$($_.Name)" })
    if ($Plan.Node -and @($Plan.Node) + $Plan.Nodes -notcontains $node) {
        "$($Plan.Group) is on $node, and was on $($Plan.Node)"
    }
    foreach ($one in $Plan.Resources) {
        if ($members -notcontains $one.Name) { "$($one.Name) was in $($Plan.Group)" }
        $owners = @(Get-PossibleOwner $one.Name)
        if ($one.Owners -and (-not $one.Keep -or (Compare-List '' $one.Keep $owners))) {
            Compare-List "the list of possible owners of $($one.Name)" $one.Owners $owners
        }
        $listed = @($one.Checkpoints | ForEach-Object { Get-ListedName $_ })
        Compare-List "the list of checkpoints of $($one.Name)" $listed @(Get-Checkpoint $one.Name)
    }
    foreach ($one in $Plan.Changes) {
        if (-not (Test-Online $one.Resource)) { "$($one.Resource) is not online: its keys here may be old" }
        if ($one.Kind -eq 'registry') { Get-KeyDifference $Plan $one }
        elseif (-not (Test-OnlyContainer $one $one.From)) { "no cmdlet removes $($one.From) alone" }
    }
}

function Get-KeyDifference($Plan, $Change) {
    $above = $Change.To.Substring(0, $Change.To.LastIndexOf('\'))
    if (-not (Test-Key $Change.From)) { "there is no key HKLM\$($Change.From)" }
    if (-not (Test-Key $above)) { "there is no key HKLM\$above; create it on every node" }
    if ((Test-Key $Change.To) -and -not (Test-File $Plan)) { "there is a key HKLM\$($Change.To) already" }
    if ($Change.Twin -and (Test-Key $Change.Twin)) {
        "there is HKLM\$($Change.Twin) as well, and nothing shows which is meant: give its view in the design"
    }
}

# What is left of a repair, as any node can see it.
function Get-Remaining($Plan) {
    foreach ($change in $Plan.Changes) {
        if (-not (Test-Checkpoint $change $change.To)) { "$($change.Resource) has no checkpoint of $($change.To)" }
        if (Test-Checkpoint $change $change.Listed) { "$($change.Resource) still checkpoints $($change.Listed)" }
    }
    if ($Plan.Changes) {
        $names = @(Get-ChangedName $Plan)
        $names + @(Get-Dependent $Plan $names) | Where-Object { -not (Test-Online $_) } |
            ForEach-Object { "$_ is not online" }
    }
    foreach ($resource in $Plan.Resources | Where-Object { $_.Keep }) {
        @(Get-PossibleOwner $resource.Name) + (Get-Node $Plan.Group) | Select-Object -Unique |
            Where-Object { $resource.Keep -notcontains $_ } | ForEach-Object { "$($resource.Name) can still run on $_" }
    }
}

function Get-ChangedName($Plan) { $Plan.Changes | ForEach-Object { $_.Resource } | Select-Object -Unique }

function Test-Administrator {
    $me = [Security.Principal.WindowsPrincipal] [Security.Principal.WindowsIdentity]::GetCurrent()
    $me.IsInRole([Security.Principal.WindowsBuiltInRole]::Administrator)
}

#endregion
#region The steps. Files in a folder for each group and node record the progress: online.txt lists what is
# to be online in the end; told exists while the applications use the new keys; capture-N until the key
# of change N is checkpointed; back while the repair is being undone.

function Get-File($Plan, [string] $Name) {
    Join-Path (Join-Path $PSScriptRoot "repair-$($Plan.Id)-$env:COMPUTERNAME") $Name
}

function Test-File($Plan, [string] $Name) { Test-Path -LiteralPath (Get-File $Plan $Name) }

function Set-Mark($Plan, [string] $Mark) {
    if ($Apply) { [IO.File]::WriteAllText((Get-File $Plan $Mark), "$(Get-Date)") }
}

function Clear-Mark($Plan, [string] $Mark) {
    if ($Apply -and (Test-File $Plan $Mark)) { Remove-Item -LiteralPath (Get-File $Plan $Mark) }
}

function Step([string] $What, [scriptblock] $Do) {
    Write-Host "  $What"
    if ($Apply) { $null = & $Do }
}

function Assert-Yes([string] $Question) {
    if ((Read-Host "    $Question (yes/no)") -ne 'yes') { throw 'you did not say yes' }
}

function Save-State($Plan) {
    $null = [IO.Directory]::CreateDirectory((Get-File $Plan))
    $text = [IO.File]::ReadAllText($PSCommandPath).Replace('[switch] $Back)', '[switch] $Back = $true)')
    [IO.File]::WriteAllText((Join-Path $PSScriptRoot 'way-back.ps1'), $text, [Text.UTF8Encoding]::new($true))
    foreach ($one in $Plan.Changes | Where-Object { $_.Kind -eq 'registry' }) {
        Save-Key $Plan $one.From
        Save-Key $Plan $one.To
    }
    if (Test-File $Plan 'online.txt') { return }
    $listed = foreach ($one in $Plan.Resources) { Get-Checkpoint $one.Name | ForEach-Object { "$($one.Name): $_" } }
    $file = Get-File $Plan "checkpoints-$(Get-Date -Format yyyyMMdd-HHmmss).txt"
    [IO.File]::WriteAllLines($file, [string[]] @($listed))
    $online = @(Get-GroupMember $Plan | ForEach-Object { "$($_.Name)" } | Where-Object { Test-Online $_ })
    [IO.File]::WriteAllLines((Get-File $Plan 'online.txt'), [string[]] $online)
}

# What a resource needs, the cluster brings online before it.
function Start-Member($Plan) {
    if (-not (Test-File $Plan 'online.txt')) { return }
    foreach ($name in [IO.File]::ReadAllLines((Get-File $Plan 'online.txt'))) {
        if (-not (Test-Online $name)) { $null = Get-Resource $name | Start-ClusterResource }
        if (-not (Test-Online $name)) { throw "$name does not come online" }
    }
    Clear-Mark $Plan 'online.txt'
}

function Stop-Changed($Plan, $Names, $Sharing) {
    foreach ($name in $Names) {
        if (-not (Test-Online $name)) { Assert-Yes "$name is not online. Has this node the latest of its keys?" }
    }
    Assert-Yes 'Now?'
    foreach ($name in $Names | Where-Object { Test-Online $_ }) {
        Assert-Undisturbed $Plan $Sharing
        $null = Get-Resource $name | Stop-ClusterResource
        if (Test-Online $name) { throw "$name does not go offline" }
    }
}

# The resources that are online on this node and checkpoint one of the old keys, with that key.
function Get-Sharing($Plan) {
    $groups = @(Get-ClusterGroup | Where-Object { "$($_.OwnerNode)" -eq $env:COMPUTERNAME } | ForEach-Object { "$($_.Name)" })
    $here = @(Get-ClusterResource | Where-Object { "$($_.State)" -match '^Online' -and $groups -contains "$($_.OwnerGroup)" })
    foreach ($change in $Plan.Changes | Where-Object { $_.Kind -eq 'registry' }) {
        foreach ($other in $here | Where-Object { "$($_.Name)" -ne $change.Resource }) {
            $other | Get-ClusterCheckpoint -RegistryCheckpoint | ForEach-Object { "$($_.Name)" } | Where-Object {
                "$_\".StartsWith("$($change.Listed)\", [StringComparison]::OrdinalIgnoreCase) -or
                "$($change.Listed)\".StartsWith("$_\", [StringComparison]::OrdinalIgnoreCase)
            } | Select-Object -First 1 | ForEach-Object { @{ Name = "$($other.Name)"; Key = $_; With = $change.Resource } }
        }
    }
}

# A resource that comes online here restores its own data over the key that is being copied.
function Assert-Undisturbed($Plan, $Sharing) {
    Assert-Owner $Plan
    $known = @($Sharing | ForEach-Object { $_.Name })
    foreach ($other in Get-Sharing $Plan | Where-Object { $known -notcontains $_.Name }) {
        throw "$($other.Name) has come online on this node and overwritten $($other.Key)"
    }
}

# Going back writes to keys that other resources may share; those that are online here lose theirs.
function Assert-Alone($Plan) {
    foreach ($other in Get-Sharing $Plan) {
        Assert-Yes "$($other.Name) is online here and loses what it has in $($other.Key). Go on?"
    }
}

# If the applications do not come to use the other keys, all is brought online as it was. That is
# safe on any node, because no checkpoint has changed yet.
function Move-Application($Plan, [string] $Old, [string] $New) {
    $names = @(Get-ChangedName $Plan)
    $needing = if ($OnNode) { @(Get-Dependent $Plan $names) } else { 'all that needs it' }
    if (-not $needing) { $needing = 'nothing else' }
    $sharing = @(if (Test-Owner $Plan) { Get-Sharing $Plan })
    foreach ($other in $sharing | Where-Object { -not $Back }) {
        Write-Host ("  WARNING: $($other.Name) is online here too, so $($other.Key) may hold its data, and going " +
            "offline stores them over the copy of $($other.With). BY HAND: back up the cluster database with its " +
            'checkpoints first. Check the data in the new key before you confirm it, and in the old key at the end.')
    }
    if ($Back) { Write-Host '  WARNING: values and subkeys deleted since the repair come back from the old keys.' }
    try {
        Step "take offline: $($names -join ', '), and with it $($needing -join ', ')" { Stop-Changed $Plan $names $sharing }
        if ($Back) { Step 'ask about what else is online here and uses the old keys' { Assert-Alone $Plan } }
        foreach ($one in $Plan.Changes | Where-Object { $_.Kind -eq 'registry' }) {
            Step "copy HKLM\$($one.$Old) to HKLM\$($one.$New)" {
                Assert-Undisturbed $Plan $sharing
                Copy-Key $Plan $one.$Old $one.$New
            }
        }
        if ($Apply) { Assert-Undisturbed $Plan $sharing }
        foreach ($one in $Plan.Changes) {
            $first = if ($one.Kind -eq 'crypto') { 'create' } else { 'look at data and permissions in' }
            Write-Host "  BY HAND: $first $($one.$New), and have the application of $($one.Resource) use it on every node"
        }
        Step 'ask whether this is done; if not, all starts as before' { Assert-Yes 'Is this done?' }
    } catch {
        if ($Apply) { Start-Member $Plan; Clear-Mark $Plan 'back' }
        throw
    }
    if ($Back) { Clear-Mark $Plan 'told' } else { Set-Mark $Plan 'told' }
    foreach ($change in $Plan.Changes) { Set-Mark $Plan (Get-CaptureMark $Plan $change) }
}

# No group goes to a node where one is that it is to be kept apart from.
function Move-Group($Plan) {
    $owner = Get-Node $Plan.Group
    if ($Plan.Nodes -contains $owner) { return }
    $taken = @($Plan.Apart | ForEach-Object { Get-Node $_ })
    $free = @(Get-ClusterNode | Where-Object { "$($_.State)" -eq 'Up' } | ForEach-Object { "$($_.Name)" } |
        Where-Object { $Plan.Nodes -contains $_ -and $taken -notcontains $_ })
    if (-not $free) { throw "none of $($Plan.Nodes) is up and without $($Plan.Apart); repair those groups first" }
    if ($taken -contains $owner) {
        Write-Host ("    WARNING: groups that share keys are on $owner, so the keys hold the data of only one. The move " +
            "overwrites the keys on $($free[0]). BY HAND: back up the cluster database with its checkpoints " +
            'and export the keys on every node first. Check the data of each group afterwards.')
    }
    Assert-Yes "To $($free[0]) now?"
    if ((Get-Node $Plan.Group) -ne $owner) { throw "$($Plan.Group) has moved to $(Get-Node $Plan.Group) meanwhile" }
    Save-State $Plan
    $null = Get-Named (Get-ClusterGroup) $Plan.Group | Move-ClusterGroup -Node $free[0]
    Start-Member $Plan
}

function Assert-PossibleOwner($Plan, $Owners) {
    $owner = Get-Node $Plan.Group
    if ($Back -or $Owners -contains $owner) { return }
    $allowed = if ($Plan.Nodes) { $Plan.Nodes } else { $Plan.Node }
    throw "$($Plan.Group) has moved to $owner, which it must leave: move it to $($allowed -join ' or ')"
}

function Set-Owner($Plan, [string] $List) {
    foreach ($one in $Plan.Resources | Where-Object { $_.Keep }) {
        Step "let $($one.Name) run on $($one.$List -join ', ') only" {
            Assert-PossibleOwner $Plan $one.$List
            Get-Resource $one.Name | Set-ClusterOwnerNode -Owners $one.$List
            Assert-PossibleOwner $Plan $one.$List
        }
    }
}

# Steps that are done already do nothing when they are done again. Data are never copied once a
# resource may have come online with the other key.
function Repair-Group($Plan) {
    if (-not $Back -and (Test-File $Plan 'back')) { throw 'going back was begun, and comes first' }
    $listed, $from, $to = 'Listed', 'From', 'To'
    if ($Back) {
        $listed, $from, $to = 'To', 'To', 'From'
        Set-Owner $Plan 'Owners'
    }
    $copies = $Plan.Changes -and (Test-File $Plan 'told') -eq [bool] $Back
    if ($Apply -and $copies) { Assert-Owner $Plan }
    Step "save keys and lists of checkpoints to $(Get-File $Plan); write way-back.ps1" { Save-State $Plan }
    if ($Back) { Set-Mark $Plan 'back' }
    if ($copies) { Move-Application $Plan $from $to }
    foreach ($one in $Plan.Changes) {
        Step "replace the checkpoint $($one.$listed) of $($one.Resource) by $($one.$to)" {
            Switch-Checkpoint $Plan $one $one.$listed $one.$to
        }
    }
    # The cluster has stored every key by now, and restores it on whichever node owns the group.
    Step 'bring online all that was online' { Start-Member $Plan }
    if ($Back) { return Clear-Mark $Plan 'back' }
    if ($Plan.Nodes) {
        Step "move the group to $($Plan.Nodes -join ' or '); all of it is offline meanwhile" { Move-Group $Plan }
    }
    Set-Owner $Plan 'Keep'
}

# What was begun is finished or undone where it was begun; all else is done where the group is.
function Test-Here($Plan) { (Test-File $Plan) -or (-not $Back -and (Test-Owner $Plan)) }

function Test-Repaired($Plan) {
    if ($Back -or -not $OnNode -or (Test-File $Plan 'online.txt') -or (Test-File $Plan 'back')) { return $false }
    # Get-Difference reports a resource that is gone.
    try { -not @(Get-Remaining $Plan) } catch { $false }
}

# Reports a group that this node does not repair, and returns its name if it is not where it should be.
function Show-Elsewhere($Plan) {
    if ($Back) { return Write-Host '  no repair of this group was begun on this node, from this folder' }
    $owner = Get-Node $Plan.Group
    Write-Host "  NOT FINISHED: $(@(Get-Remaining $Plan) -join '; ')"
    if ($Plan.Node -and @($Plan.Node) + $Plan.Nodes -notcontains $owner) {
        return "$($Plan.Group) has moved from $($Plan.Node) to $owner"
    }
    Write-Host "  run this script on $owner, or on the node where it was begun"
}

function Invoke-Repair($Plans) {
    if ($Apply -and -not ($OnNode -and (Test-Administrator))) { throw 'run it on a node, as an administrator' }
    $open = @($Plans | Where-Object { -not (Test-Repaired $_) })
    $new = @($open | Where-Object {
        -not $Back -and (Test-Here $_) -and -not (Test-File $_ 'told') -and -not (Test-File $_ 'back') -and
        (-not $_.Changes -or (Test-Owner $_))
    })
    if ($Apply) { $new | ForEach-Object { Start-Member $_ } }
    $differences = @($new | ForEach-Object { Get-Difference $_ })
    if ($differences) {
        Write-Host "This is not as it was reviewed:`n  $($differences -join "`n  ")"
        Write-Host 'If this script stopped on another node, move the group back and run it again there.'
        if ($Apply) { throw 'nothing was changed: review the cluster as it is now' }
    }
    # Decided now: a group that arrives while another one is repaired has not been compared.
    $here = @($open | Where-Object { $new -contains $_ -or (Test-File $_) })
    $moved = foreach ($plan in $Plans) {
        Write-Host "`n$($plan.Group), on $($plan.Node): $($plan.Findings)"
        if ($open -notcontains $plan) { Write-Host '  repaired already'; continue }
        if ($Apply -and $here -notcontains $plan) { Show-Elsewhere $plan; continue }
        try { $null = Repair-Group $plan } catch {
            throw "stopped: $_. All steps above the last are done. Go on with this script, or back: way-back.ps1 -Apply"
        }
    }
    if ($moved) { throw "not finished: $($moved -join '; '). Move it back and run this script there" }
    if ($Apply -and $open -and -not @($Plans | Where-Object { Test-Here $_ })) {
        throw 'not finished: no group is on this node or was begun here'
    }
}

#endregion
