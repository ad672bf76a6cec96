#region The check. It only reads, covers the plans of all nodes, and runs before the first change.
# $Colliding has each resource of a repaired collision as it was reviewed, and $Collisions has the pairs.

function Get-PlanOf([string] $Group) { $Plans | Where-Object { $_.Group -eq $Group } }

# Whether this script has already changed the cluster, on this node or another.
function Test-Begun {
    foreach ($Plan in $Plans) {
        $renamed = $Plan.Renames | Where-Object { Get-Listed $_.Resource $_.New }
        $narrowed = $Plan.Resources | Where-Object { $_.Keep -and -not (Compare-List '' $_.Keep @(Get-PossibleOwner $_.Name)) }
        if ($renamed -or $narrowed -or (Test-Interrupted)) { return $true }
    }
    $false
}

# The possible owners of a resource: before this script changed them, now, and after the plans.
function Get-OwnerHistory([string] $Name) {
    $resource = Get-Resource $Name
    $now = @(Get-OwnerList $resource)
    # SQL Server rewrites this list at a failover, so it excludes no node.
    if (Test-AvailabilityGroup $resource) { $now = @(Get-ClusterNode | ForEach-Object { "$($_.Name)" }) }
    $history = @{ Before = $now; Now = $now; After = $now }
    foreach ($planned in $Plans | ForEach-Object { $_.Resources } | Where-Object { $_.Name -eq $Name -and $_.Keep }) {
        $history.After = $planned.Keep
        if (-not (Compare-List '' $planned.Keep $now)) { $history.Before = $planned.Owners }
    }
    $history
}

# Those of some nodes on which some members can all start, by the owner histories of their group.
function Select-Allowed([string[]] $Nodes, [string[]] $Names, $Sets, $Histories, [string] $Time) {
    foreach ($node in $Nodes) {
        $excluded = @(foreach ($member in $Histories.PSBase.Keys) { if ($Histories[$member][$Time] -notcontains $node) { $member } })
        if (-not $excluded -or -not ($Names | Where-Object { Get-Blocker $Sets $_ $excluded })) { $node }
    }
}

# The nodes on which the real members of its group let a resource run, at the same three times.
function Get-Placement([string] $Name) {
    $resource = Get-Resource $Name
    $group = Get-Named (Get-ClusterGroup) "$($resource.OwnerGroup)"
    $all = @(Get-ClusterNode | ForEach-Object { "$($_.Name)" })
    $place = @{ Group = "$($group.Name)"; Owner = "$($group.OwnerNode)"; Limits = @(); Targets = @() }
    $sets = Get-Dependency $place.Group
    $members = @($sets.PSBase.Keys | Sort-Object)
    $histories = @{}
    foreach ($member in $members) {
        $owners = Get-OwnerHistory $member
        $histories[$member] = $owners
        if ($owners.Now.Count -lt $all.Count) { $place.Limits += "$member allows only {$($owners.Now -join ', ')}" }
    }
    $place.OwnList = $histories["$($resource.Name)"]
    $needed = @(Select-Topmost $sets $members) + "$($resource.Name)"
    foreach ($time in 'Before', 'Now', 'After') { $place[$time] = @(Select-Allowed $all $needed $sets $histories $time) }
    $place.CanFailOver = $place.After.Count -ge 2
    # A resource can be online where its group is, even if another member excludes that node.
    $present = @{ Before = $place.Owner; Now = $place.Owner; After = $place.Owner }
    foreach ($Plan in Get-PlanOf $place.Group | Where-Object { $_.Nodes }) {
        if ($Plan.Nodes -notcontains $place.Owner) {
            $place.Targets = $Plan.Nodes
            $present.Remove('After')
        } elseif ($Run.HasBegun -and $Plan.Node) { $present.Before = $Plan.Node }
    }
    foreach ($time in $present.Keys) {
        if ($place[$time] -notcontains $present[$time]) { $place[$time] += @(Select-Allowed $present[$time] $resource.Name $sets $histories $time) }
    }
    $place
}

# Whether it was this script that removed a checkpoint.
function Test-Replaced([string] $Name, [string] $Root) {
    foreach ($Plan in $Plans) {
        foreach ($rename in $Plan.Renames | Where-Object { $_.Resource -eq $Name -and $_.Old -eq $Root }) {
            if (Get-Listed $Name $rename.New) { return $true }
            if (-not $Root.StartsWith('\')) { return $false }
            # A container is removed before the new one is added. From another node, only the outage is visible.
            return (Test-Interrupted) -or ((Get-Owner) -ne $Here -and -not (Test-Online $Name))
        }
    }
    $false
}

# How a resource of a collision differs from the review, other than through this script.
function Get-WrongFact($Reviewed, $Place) {
    $name = $Reviewed.Name
    if ($Reviewed.Group -and $Reviewed.Group -ne $Place.Group) { "$name is not in $($Reviewed.Group)" }
    # A failover must not keep a repair that has begun from finishing.
    if ($Reviewed.Node -and -not $Run.HasBegun) {
        # A group can already be on a node that it keeps, unless a key must first be copied where it was.
        $expected = @($Reviewed.Node) + @(Get-PlanOf $Reviewed.Group | Where-Object { -not $_.Renames } | ForEach-Object { $_.Nodes })
        if ($expected -notcontains (Get-Owner $Reviewed.Group)) { "$($Reviewed.Group) is not on $($Reviewed.Node)" }
    }
    $owners = $Place.OwnList.Before
    if ($Reviewed.OwnerList -eq 'partial' -or (Test-AvailabilityGroup (Get-Resource $name))) { $owners = @(Get-Common $owners $Reviewed.Owners) }
    Compare-List "the owner list of $name" $Reviewed.Owners $owners
    foreach ($root in $Reviewed.Shared) {
        if (-not (Get-Listed $name $root) -and -not (Test-Replaced $name $root)) { "$name does not checkpoint $root" }
    }
    # Only the node of its group is certain to have its keys.
    foreach ($view in $Reviewed.Views | Where-Object { $Place.Owner -eq $Here }) {
        if (-not (Test-Key $view.Key) -and (Test-Key $view.Other)) { "the key of $name is in the other registry view, at HKLM\$($view.Other)" }
    }
}

# Why the real members of a group make its new possible owners harmful.
function Get-MemberProblem($Place) {
    $why = $Place.Limits -join ', '
    if ($Place.After.Count -lt $Place.Now.Count -and -not $Place.CanFailOver) { "$($Place.Group) would keep fewer than two nodes: $why" }
    $Place.Targets | Where-Object { $Place.Now -notcontains $_ } | ForEach-Object { "$($Place.Group) cannot move to ${_}: $why" }
}

# The keys of a resource after the plans, those that the review did not see, and the shared ones as the cluster spells them.
function Get-KeySummary($Reviewed) {
    $resource = Get-Resource $Reviewed.Name
    $listed = @(Get-Checkpoint $resource)
    $Forecast = @{ Renames = @($Plans | ForEach-Object { $_.Renames } | Where-Object { $_.Resource -eq $Reviewed.Name }) }
    $expected = $Reviewed.Checkpoints + @($Forecast.Renames | ForEach-Object { $_.New })
    $respelled = @(Get-Common $listed $Reviewed.Shared | Where-Object { -not (Test-Spelling $_ $Reviewed.Shared) })
    @{
        After = @(Get-Key $resource)
        Unseen = @($listed | Where-Object { $expected -notcontains $_ })
        Respelled = $respelled
        Shared = $respelled + @($Reviewed.Shared | Where-Object { $respelled -notcontains $_ })
    }
}

# Why two resources need no repair, or would still collide after it.
function Get-PairProblem($Collision, $Places, $Keys) {
    $first, $second = $Places[$Collision.Resources]
    $firstKeys, $secondKeys = $Keys[$Collision.Resources]
    $groups = "$($first.Group) and $($second.Group)"
    $names = $Collision.Resources -join ' and '
    if ($Collision.Needs -eq 'a common node' -and -not (Get-Common $first.Before $second.Before)) {
        "$groups share no node: $(($first.Limits + $second.Limits) -join ', ')"
    }
    if (($firstKeys.Respelled -or $secondKeys.Respelled) -and -not (Get-Overlap $firstKeys.Shared $secondKeys.Shared)) {
        "the keys of $names only look the same"
    }
    if ($Collision.Repair -eq 'names') {
        $left = @(Get-Overlap $firstKeys.Unseen $secondKeys.After) + @(Get-Overlap $secondKeys.Unseen $firstKeys.After)
        if ($left) { "$names would still share $($left -join ', ')" }
        return
    }
    $left = @(Get-Common $first.After $second.After)
    if ($Collision.Needs -eq 'replication') {
        # A replicated copy reaches every possible owner, even one that its group cannot move to.
        $left = @(Get-Common $first.After $second.OwnList.After) + @(Get-Common $second.After $first.OwnList.After)
    }
    if ($left) { "$groups would still share $(@($left | Select-Object -Unique) -join ', ')" }
}

function Get-Absent {
    $resources = @(Get-ClusterResource | ForEach-Object { "$($_.Name)" })
    $groups = @(Get-ClusterGroup | ForEach-Object { "$($_.Name)" })
    $Colliding + @($Plans | ForEach-Object { $_.Resources }) | ForEach-Object { $_.Name } | Where-Object { $resources -notcontains $_ }
    $Colliding + $Plans | ForEach-Object { $_.Group } | Where-Object { $_ -and $groups -notcontains $_ }
}

function Get-Problem($Places) {
    $keys = @{}
    foreach ($reviewed in $Colliding) {
        $place = $Places[$reviewed.Name]
        Get-WrongFact $reviewed $place
        Get-MemberProblem $place
        $keys[$reviewed.Name] = Get-KeySummary $reviewed
    }
    foreach ($collision in $Collisions) { Get-PairProblem $collision $Places $keys }
    foreach ($Plan in $Plans) { Get-Difference }
}

# A node that is down or paused comes back, so it is no reason to stop.
function Get-FailoverWarning($Place) {
    if (-not (Get-PlanOf $Place.Group | Where-Object { $_.Nodes })) { return }
    $staysOn = if ($Place.Targets) { '' } else { $Place.Owner }
    $others = @($Place.After | Where-Object { $_ -ne $staysOn })
    $reasons = @($others | ForEach-Object { Get-NodeObstacle $_ })
    $needed = if ($staysOn) { 1 } else { 2 }
    if ($others.Count - $reasons.Count -lt $needed) { Format-Obstacle "after the repair, $($Place.Group) has no node to fail over to" $reasons }
}

# Applies rule 3 to each start and move of a plan, and records their effects in $Forecast.
function Add-Forecast {
    $Forecast.Renames += $Plan.Renames
    $owner = Get-Owner
    $started = @(if ($Plan.Renames) { Get-Restarted })
    $started += @(Get-AlsoStarted $started $owner)
    $Forecast.Online += $started
    Assert-NoOverwrite $started $owner
    # The operator may agree to further starts, which later steps must allow for.
    foreach ($name in Get-Offline @(Get-Renamed)) {
        $offered = @($name) + @(Get-AlsoStarted $name $owner)
        if (-not (Get-Overwrite $offered $owner)) { $Forecast.Online += $offered }
    }
    if (-not (Test-MustMove)) { return }
    $target = Get-Target $Plan.Nodes
    if (-not $target) { return }
    Assert-NoOverwrite @(Get-Moved $target) $target
    $Forecast.Nodes["$((Get-Named (Get-ClusterGroup) $Plan.Group).Name)"] = $target
}

# Follows the runs on some nodes in turn, each plan on the cluster that the earlier ones leave.
function Assert-SafeOrder([string[]] $Nodes) {
    $Forecast = @{ Renames = @(); Online = @(); Nodes = @{} }
    $waiting = $Plans
    foreach ($node in $Nodes | Select-Object -Unique) {
        $waiting = @(foreach ($Plan in $waiting) {
            if (Test-Ready $node) { Add-Forecast } else { $Plan }
        })
    }
}

# A rerun must be able to end an outage, whatever keeps another group from its repair.
function Assert-Feasible {
    $interrupted = @(foreach ($Plan in $Plans) { if (Get-Stopped) { $Plan } })
    $checked = if ($interrupted) { $interrupted } else { $Plans }
    Assert-NoObstacle @(foreach ($Plan in $checked) { Get-Obstacle })
}

function Assert-Repairable {
    Assert-NoDifference @(Get-Absent | ForEach-Object { "$_ does not exist" })
    $Run.HasBegun = Test-Begun
    $places = @{}
    foreach ($reviewed in $Colliding) { $places[$reviewed.Name] = Get-Placement $reviewed.Name }
    Assert-NoDifference @(Get-Problem $places)
    Assert-Feasible
    $warnings = @($Colliding | ForEach-Object { Get-FailoverWarning $places[$_.Name] })
    $warnings | Select-Object -Unique | ForEach-Object { Write-Host "WARNING: $_." }
    $nodes = @(foreach ($Plan in $Plans) { Get-Owner })
    Assert-SafeOrder (@($Here) + $nodes)
    # With a move, the order of the nodes can matter. The result must not depend on where the operator begins.
    $moves = @(foreach ($Plan in $Plans) { Test-MustMove }) -contains $true
    if ($moves -and -not $Run.HasBegun) {
        foreach ($first in @($nodes | Select-Object -Unique) -ne $Here) { Assert-SafeOrder (@($first) + $nodes) }
    }
}

function Assert-Undoable {
    foreach ($Plan in $Plans) {
        $members = @(Get-MemberName)
        Assert-NoDifference @(Get-Renamed | Where-Object { $members -notcontains $_ } | ForEach-Object { "$_ is no longer in $($Plan.Group)" })
    }
    Assert-Feasible
}

function Invoke-Check {
    $Run.FailedBefore = @(foreach ($Plan in $Plans) { Get-UnrelatedFailure })
    try {
        if ($Back) { Assert-Undoable } else { Assert-Repairable }
    } catch {
        $Run.Refusal = "$_"
        throw
    }
}

#endregion
