# The group of a resource, with the nodes that all its real members allow now and after the plans.
function Get-Placement([string] $Name) {
    $group = Get-Named (Get-ClusterGroup) "$((Get-Resource $Name).OwnerGroup)"
    $all = @(Get-ClusterNode | ForEach-Object { "$($_.Name)" })
    $own = @($Plans | Where-Object { $_.Group -eq $group.Name })
    $place = @{ Group = "$($group.Name)"; Owner = "$($group.OwnerNode)"; Now = $all; Limits = @(); Targets = @($own | ForEach-Object { $_.Nodes }) }
    foreach ($member in Get-ClusterResource | Where-Object { "$($_.OwnerGroup)" -eq $place.Group }) {
        $owners = @(Get-PossibleOwner $member.Name)
        $place.Now = @($place.Now | Where-Object { $owners -contains $_ })
        if ($owners.Count -lt $all.Count) { $place.Limits += "$($member.Name) allows only {$($owners -join ', ')}" }
    }
    # A resource can be online where its group is, even if another member excludes that node.
    if ($place.Now -notcontains $place.Owner -and @(Get-PossibleOwner $Name) -contains $place.Owner) { $place.Now += $place.Owner }
    $place.After = $place.Now
    foreach ($resource in $own | ForEach-Object { $_.Resources } | Where-Object { $_.Keep }) {
        $place.After = @($place.After | Where-Object { $resource.Keep -contains $_ })
    }
    $place
}

# The review may not have seen every member of a group. Returns why the real members make a repair needless or harmful.
function Get-MemberProblem {
    $places = @{}
    foreach ($name in $Collisions | ForEach-Object { $_.Resources } | Select-Object -Unique) {
        if (-not (Get-ClusterResource | Where-Object { "$($_.Name)" -eq $name })) { return "$name does not exist" }
        $place = $places[$name] = Get-Placement $name
        $why = $place.Limits -join ', '
        if ($place.After.Count -lt $place.Now.Count -and $place.After.Count -lt 2) { "$($place.Group) would keep fewer than two nodes: $why" }
        if ($place.Targets -notcontains $place.Owner) {
            $place.Targets | Where-Object { $place.Now -notcontains $_ } | ForEach-Object { "$($place.Group) cannot move to ${_}: $why" }
        }
    }
    # An earlier run may itself have separated the groups. It left a folder, or else it set all owners from another node.
    $hasBegun = @(foreach ($Plan in $Plans) { Test-Path -LiteralPath (Get-Folder) }) -contains $true
    $unset = @($Plans | ForEach-Object { $_.Resources } | Where-Object { $_.Keep -and (Compare-List '' $_.Keep @(Get-PossibleOwner $_.Name)) })
    foreach ($collision in $Collisions | Where-Object { $_.Needs -eq 'a common node' }) {
        $first, $second = $collision.Resources | ForEach-Object { $places[$_] }
        $groups, $byOwners = "$($first.Group) and $($second.Group)", ($collision.Repair -eq 'owners')
        $common = @($first.Now | Where-Object { $second.Now -contains $_ })
        $left = @($first.After | Where-Object { $second.After -contains $_ })
        if (-not $common -and -not $hasBegun -and ($unset -or -not $byOwners)) { "$groups share no node: $(($first.Limits + $second.Limits) -join ', ')" }
        if ($left -and $byOwners) { "$groups would still share $($left -join ', ')" }
    }
}
