# The facts that only a design gave, and that the cluster contradicts. The plans may have changed some.
function Get-WrongFact {
    foreach ($fact in $FromDesign) {
        $of, $values = $fact.Of, $fact.Values
        if ($fact.Kind -eq 'owner') {
            $node = "$(Get-ClusterGroup | Where-Object { "$($_.Name)" -eq $of } | ForEach-Object { $_.OwnerNode })"
            $targets = @($Plans | Where-Object { $_.Group -eq $of } | ForEach-Object { $_.Nodes })
            if (($values + $targets) -notcontains $node) { "$of is not on $values" }
            continue
        }
        $resource = Get-ClusterResource | Where-Object { "$($_.Name)" -eq $of }
        if (-not $resource) { "$of does not exist"; continue }
        switch ($fact.Kind) {
            'group' { if ($values -notcontains "$($resource.OwnerGroup)") { "$of is not in $values" } }
            'checkpoints' {
                $renames = @($Plans | ForEach-Object { $_.Renames } | Where-Object { $_.Resource -eq $of -and (Get-Listed $of $_.New) })
                $listed = @(Get-Checkpoint $resource) + @($renames | ForEach-Object { $_.Old })
                $values | Where-Object { $listed -notcontains $_ } | ForEach-Object { "$of does not checkpoint $_" }
            }
            'registry view' {
                # Only the node of its group is certain to have the key.
                $node = "$((Get-Named (Get-ClusterGroup) "$($resource.OwnerGroup)").OwnerNode)"
                if ($node -eq $Here -and -not (Test-Key $values[0]) -and (Test-Key $values[1])) { "the key of $of is in the other registry view, at HKLM\$($values[1])" }
            }
            default {
                $owners = @(Get-PossibleOwner $of)
                $kept = @($Plans | ForEach-Object { $_.Resources } | Where-Object { $_.Name -eq $of } | ForEach-Object { $_.Keep })
                $compared = @($owners | Where-Object { $fact.Kind -ne 'some possible owners' -or $values -contains $_ })
                if (-not $kept -or (Compare-List '' $kept $owners)) { Compare-List "the owner list of $of" $values $compared }
            }
        }
    }
}
