#region Where a resource can start and a group can move, by the real dependencies and states. It only reads.

# An expression is an "and" of "or" sets, of names or IDs. Returns each set as an array of names.
function ConvertFrom-Expression([string] $Expression, $Members) {
    $names = @{}
    foreach ($member in $Members) {
        $names["[$($member.Id)]"] = "$($member.Name)"
        $names["[$($member.Name)]"] = "$($member.Name)"
    }
    # A name can contain brackets and operators, so the longest known name is matched first.
    $used = @(foreach ($name in $names.Keys) { if ($Expression.ToUpperInvariant().Contains($name.ToUpperInvariant())) { [regex]::Escape($name) } })
    $patterns = @($used | Sort-Object Length -Descending) + '\w+'
    $set = @()
    foreach ($token in [regex]::Matches("$Expression and", ($patterns -join '|'), 'IgnoreCase, CultureInvariant')) {
        if ($names.ContainsKey($token.Value)) {
            $set += $names[$token.Value]
        } elseif ($token.Value -eq 'and') {
            if ($set) { , $set }
            $set = @()
        } elseif ($token.Value -ne 'or') { throw "the dependency expression $Expression could not be read" }
    }
}

# The dependency sets of each member of a group. A member needs one name of each set.
# Callers use PSBase.Keys, because a member can be named Keys.
function Get-Dependency([string] $Group = $Plan.Group) {
    $members = @(Get-GroupMember $Group)
    $sets = @{}
    foreach ($member in $members) {
        $expression = "$(foreach ($row in $member | Get-ClusterResourceDependency) { $row.DependencyExpression })"
        $sets["$($member.Name)"] = @(if ($expression) { ConvertFrom-Expression $expression $members })
    }
    $sets
}

function Get-Provider($Sets, [string[]] $Names) {
    foreach ($name in $Names) {
        foreach ($set in $Sets[$name]) { $set }
    }
}

# Some resources and all that depend on them; with -Providers, all that they depend on.
function Get-Related([string[]] $Names, [switch] $Providers) {
    if (-not $Names) { return }
    $sets = Get-Dependency
    # A dependency has the cluster's spelling of a name, and the review may have read other spaces.
    $members = @($sets.PSBase.Keys | Sort-Object)
    $found = @($Names | ForEach-Object { $members -eq $_ } | Select-Object -Unique)
    for ($at = 0; $at -lt $found.Count; $at++) {
        foreach ($member in $members) {
            $dependent, $provider = if ($Providers) { $found[$at], $member } else { $member, $found[$at] }
            foreach ($set in $sets[$dependent]) {
                if ($set -contains $provider -and $found -notcontains $member) { $found += $member }
            }
        }
    }
    $found
}

# Those of some members on which none of the others depends. If they run, so does all that they need.
function Select-Topmost($Sets, [string[]] $Names) {
    $providers = @(Get-Provider $Sets $Names)
    $Names | Where-Object { $providers -notcontains $_ }
}

# The members that keep a member from starting, if some are unusable. Of alternatives, one is enough.
function Get-Blocker($Sets, [string] $Name, [string[]] $Unusable, $Known = @{}) {
    if (-not $Unusable) { return }
    if ($Unusable -contains $Name) { return $Name }
    if (-not $Known.ContainsKey($Name)) {
        $Known[$Name] = @()
        foreach ($set in $Sets[$Name]) {
            if ($set | Where-Object { -not (Get-Blocker $Sets $_ $Unusable $Known) }) { continue }
            $blockers = @($set | ForEach-Object { Get-Blocker $Sets $_ $Unusable $Known })
            $Known[$Name] = @($Known[$Name] + $blockers | Select-Object -Unique)
        }
    }
    $Known[$Name]
}

# The members that are not online, and that the cluster may start on a node for the sake of some others.
function Get-AlsoStarted([string[]] $Names, [string] $Node) {
    $others = @(Get-NotOnline | Where-Object { $Names -notcontains $_ })
    if (-not $others) { return }
    Get-Related $Names -Providers | Where-Object { $others -contains $_ -and @(Get-PossibleOwner $_) -contains $Node }
}

# Whether a member is online, or is an alternative without which a dependent runs, like the address of another site.
function Test-Serving([string] $Name) {
    if (Test-Online $Name) { return $true }
    $sets = Get-Dependency
    [bool] (Get-Related $Name | Where-Object { -not (Get-Blocker $sets $_ $Name) -and (Test-Online $_) })
}

function Test-AvailabilityGroup($Resource) { "$($Resource.ResourceType)" -like '*Availability Group*' }

function Get-AvailabilityGroup { Get-GroupMember | Where-Object { Test-AvailabilityGroup $_ } | ForEach-Object { "$($_.Name)" } }

function Get-NodeState([string] $Node) { "$((Get-Named (Get-ClusterNode) $Node).State)".ToLowerInvariant() }

# Nothing starts on a paused node, and no group moves to it (PauseClusterNode).
function Get-NodeObstacle([string] $Node) {
    $state = Get-NodeState $Node
    if ($state -ne 'up') { "$Node is $state" }
}

# Why some members could not start on a node that is up. A failed member may fail again.
function Get-MemberObstacle([string[]] $Names, [string] $Node, [string[]] $Failed) {
    $excluded = @(foreach ($member in Get-GroupMember) { if (@(Get-OwnerList $member) -notcontains $Node) { "$($member.Name)" } })
    if (-not $excluded -and -not $Failed) { return }
    $sets = Get-Dependency
    foreach ($name in $Names | ForEach-Object { "$((Get-Resource $_).Name)" }) {
        foreach ($blocker in Get-Blocker $sets $name ($excluded + $Failed)) {
            if ($excluded -contains $blocker) { "$Node is not a possible owner of $blocker" } else { "$blocker has failed" }
        }
    }
}

# The members that show whether a move has brought back all that was online.
function Get-Running { Select-Topmost (Get-Dependency) @(Get-MemberName | Where-Object { Test-Online $_ }) }

# Why the group could not move to a node with what is online, and with some further members.
function Get-TargetObstacle([string] $Node, [string[]] $Further = @()) {
    Get-NodeObstacle $Node
    Get-MemberObstacle (@(Get-Running) + $Further) $Node @(Get-Failed | Where-Object { $Further -notcontains $_ })
}

# The members that a move may start. The cluster retries those that failed, and those that wait for them.
function Get-Moved([string] $Node) {
    $names = @(Get-GroupMember | Where-Object { "$($_.State)" -ne 'Offline' -or $Forecast.Online -contains $_.Name } | ForEach-Object { "$($_.Name)" })
    $names += @(Get-Related @(Get-Failed) | Where-Object { $names -notcontains $_ })
    $names | Where-Object { @(Get-PossibleOwner $_) -contains $Node }
    Get-AlsoStarted $names $Node
}

# A node to which the group can move, if any. The best has no other resource with one of its keys, and the next best no online one.
function Get-Target([string[]] $Targets) {
    $keys = @(Get-GroupMember | ForEach-Object { Get-Key $_ })
    $usable = @()
    $safe = @()
    foreach ($node in $Targets) {
        if (Get-TargetObstacle $node) { continue }
        $rivals = @(Get-Rival $keys @(Get-MemberName) $node)
        if (-not $rivals) { return $node }
        $usable += $node
        if (-not ($rivals | Where-Object { $_.Online })) { $safe += $node }
    }
    $safe + $usable | Select-Object -First 1
}

function Format-Obstacle([string] $What, [string[]] $Reasons) { if ($Reasons) { "$What, because $(@($Reasons | Select-Object -Unique) -join ' and ')" } }

function Get-MoveObstacle([string[]] $Further = @()) {
    if (-not (Test-MustMove)) { return }
    $reasons = @()
    foreach ($node in $Plan.Nodes) {
        $own = @(Get-TargetObstacle $node $Further)
        if (-not $own) { return }
        $reasons += $own
    }
    Format-Obstacle "$($Plan.Group) cannot move to $($Plan.Nodes -join ' or ')" $reasons
}

# The members that the plan must start: those that it has stopped, and those that it will stop.
function Get-Restarted {
    Get-Stopped
    if (Get-Pending) { Get-Related @(Get-Renamed | Where-Object { Test-Online $_ }) | Where-Object { Test-Online $_ } }
}

function Get-RestartObstacle {
    $owner = Get-Owner
    if (-not $Plan.Renames -or -not (Test-Ready $owner)) { return }
    $isPending = [bool] (Get-Pending)
    $names = @(Get-Restarted)
    $reasons = @()
    # A role that stays offline can be repaired on a paused node.
    if ($names -or ($isPending -and (Get-NodeState $owner) -ne 'paused')) { $reasons += @(Get-NodeObstacle $owner) }
    # The script may have caused a failure itself, so a rerun and the undo try the start again.
    $failed = @()
    if ($isPending -and -not $Back -and -not (Test-Interrupted)) {
        $names += @(Get-Renamed)
        $failed = @(Get-Failed)
    }
    if ($names) { $reasons += @(Get-MemberObstacle $names $owner $failed) }
    Format-Obstacle "the resources of $($Plan.Group) could not start again" $reasons
}

# Why a start or a move of the plan cannot succeed, or must not be tried.
function Get-Obstacle {
    foreach ($name in Get-AvailabilityGroup) {
        $removed = foreach ($resource in $Plan.Resources | Where-Object { $_.Keep }) {
            Get-PossibleOwner $resource.Name | Where-Object { $resource.Keep -notcontains $_ }
        }
        if ($removed -or (Test-MustMove)) {
            return "$($Plan.Group) has the availability group $name. Microsoft warns against moving such a role or changing its possible owners, so export and review the cluster again"
        }
    }
    Get-RestartObstacle
    # A rerun first ends the outage. The move then stops if it has no target.
    if (-not (Get-Stopped)) { Get-MoveObstacle }
}

function Assert-NoObstacle([string[]] $Obstacles) { if ($Obstacles) { throw ($Obstacles -join '; ') } }

#endregion
