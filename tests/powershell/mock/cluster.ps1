# A small cluster in memory: nodes, groups, resources, their checkpoints, and a registry a node.
#
# $global:StandInWork says what each cmdlet does; its parameters are made from the published table.
# $global:StandIn.Here is the node on which things happen: reg.exe and HKLM: mean its registry.

class Named {
    [string] $Name
    [string] $Id = [guid]::NewGuid().ToString()
    [string] ToString() { return $this.Name }
}
class Cluster : Named { }
class ClusterNode : Named {
    [string] $State = 'Up'
    [Cluster] $Cluster
}
# What the objects of the cmdlets do not have begins with StandIn.
class ClusterGroup : Named {
    [string] $State = 'Offline'
    [string] $Description = ''
    [ClusterNode] $OwnerNode
    [Cluster] $Cluster
    [object[]] $StandInOwners = @()
}
class Checkpoint {
    [string] $Kind
    [string] $Name
    [string] $Type = ''
    [string] $Key = ''
    [string] $View = 'native'
    [hashtable] $Copy
}
class ClusterResource : Named {
    [string] $State = 'Offline'
    [string] $ResourceType = 'Generic Application'
    [ClusterGroup] $OwnerGroup
    [ClusterNode] $OwnerNode
    [Cluster] $Cluster
    [object[]] $StandInOwners = @()
    [object[]] $StandInNeeds = @()
    [object[]] $StandInCheckpoints = @()
}

# Errors are like those of the cmdlets: the status of the cluster is in an inner exception.
function Stop-StandIn([int] $Status, [string] $Text) {
    throw [InvalidOperationException]::new($Text, [ComponentModel.Win32Exception]::new($Status))
}

#region Registry

function Get-StandInTree { $global:StandIn.Registry[$global:StandIn.Here] }

# Where a key of the 32-bit view is. A key is there if it, or a key below it, is in the tree.
function Get-StandInKeyIn([string] $Key, [string] $View) {
    if ($View -match '32') { return $Key -replace '^Software\\(?!WOW6432Node\\)', 'Software\WOW6432Node\' }
    $Key
}

function Get-StandInKeysUnder([hashtable] $Tree, [string] $Key) {
    foreach ($one in @($Tree.Keys)) {
        if ($one -eq $Key -or $one.StartsWith("$Key\", 'OrdinalIgnoreCase')) { $one }
    }
}

function Remove-StandInKeyTree([hashtable] $Tree, [string] $Key) {
    foreach ($one in @(Get-StandInKeysUnder $Tree $Key)) { $Tree.Remove($one) }
}

function Copy-StandInKeyTree([hashtable] $From, [string] $Key, [hashtable] $To, [string] $NewKey) {
    foreach ($one in @(Get-StandInKeysUnder $From $Key)) {
        $copied = "$NewKey$($one.Substring($Key.Length))"
        if (-not $To.ContainsKey($copied)) { $To[$copied] = @{} }
        foreach ($name in @($From[$one].Keys)) { $To[$copied][$name] = $From[$one][$name] }
    }
}

#endregion
#region Resources and groups

function Get-StandInOnly($All, [string] $Name) {
    foreach ($one in $All) { if ($one.Name -eq $Name) { return $one } }
}

function Get-StandInDependents($Resource) {
    foreach ($one in @($global:StandIn.Resources)) {
        if ($one.StandInNeeds -contains $Resource) { $one }
    }
}

# Its last changes are stored when a resource goes offline, and what needs it goes before it.
function Set-StandInOffline($Resource) {
    foreach ($one in @(Get-StandInDependents $Resource)) { Set-StandInOffline $one }
    if ($Resource.State -eq 'Online') {
        foreach ($one in $Resource.StandInCheckpoints) { Save-StandInCheckpoint $Resource $one }
    }
    $Resource.State = 'Offline'
}

# What was stored last is written before a resource comes online, over all that is there.
function Set-StandInOnline($Resource) {
    if ($Resource.State -eq 'Online') { return }
    foreach ($one in $Resource.StandInNeeds) { Set-StandInOnline $one }
    $node = $Resource.OwnerGroup.OwnerNode
    if ($Resource.StandInOwners -notcontains $node) { Stop-StandIn 5071 "$node may not own $Resource" }
    $tree = $global:StandIn.Registry[$node.Name]
    foreach ($one in $Resource.StandInCheckpoints) {
        if ($null -eq $one.Copy) { continue }
        $key = Get-StandInKeyIn $one.Name $one.View
        Remove-StandInKeyTree $tree $key
        Copy-StandInKeyTree $one.Copy $key $tree $key
    }
    $Resource.State = 'Online'
}

# A key that is not there leaves the stored copy as it is; key containers have none here.
function Save-StandInCheckpoint($Resource, $Checkpoint) {
    $tree = $global:StandIn.Registry[$Resource.OwnerGroup.OwnerNode.Name]
    $key = Get-StandInKeyIn $Checkpoint.Name $Checkpoint.View
    if ($Checkpoint.Kind -eq 'registry' -and @(Get-StandInKeysUnder $tree $key).Count -gt 0) {
        $Checkpoint.Copy = @{}
        Copy-StandInKeyTree $tree $key $Checkpoint.Copy $key
    }
}

function Get-StandInResourcesOf($Group) {
    foreach ($one in @($global:StandIn.Resources)) { if ($one.OwnerGroup -eq $Group) { $one } }
}

function Update-StandInCluster {
    foreach ($one in @($global:StandIn.Resources)) { $one.OwnerNode = $one.OwnerGroup.OwnerNode }
    foreach ($group in @($global:StandIn.Groups)) {
        $states = @(Get-StandInResourcesOf $group | ForEach-Object State | Select-Object -Unique)
        $group.State = if ($states.Count -gt 1) { 'PartialOnline' } else { "$states" }
        if ($states.Count -eq 0) { $group.State = 'Offline' }
    }
}

# What was online is online again on the new node.
function Move-StandInGroup($Group, $Node) {
    if ($Node.State -ne 'Up') { Stop-StandIn 5050 "$Node is down" }
    $online = @(Get-StandInResourcesOf $Group | Where-Object { $_.State -eq 'Online' })
    foreach ($one in $online) {
        if ($one.StandInOwners -notcontains $Node) { Stop-StandIn 5071 "$Node may not own $one" }
    }
    foreach ($one in $online) { Set-StandInOffline $one }
    $Group.OwnerNode = $Node
    foreach ($one in $online) { Set-StandInOnline $one }
    Update-StandInCluster
}

function Get-StandInOtherNode($Group) {
    foreach ($node in @($global:StandIn.Nodes)) {
        if ($node.State -eq 'Up' -and $node -ne $Group.OwnerNode) { return $node }
    }
    Stop-StandIn 5016 "no other node can own $Group"
}

# A crash stores nothing: the groups of the node come up elsewhere, with what was stored before.
function Stop-StandInNode($Node) {
    $Node.State = 'Down'
    foreach ($group in @($global:StandIn.Groups)) {
        if ($group.OwnerNode -ne $Node) { continue }
        $online = @(Get-StandInResourcesOf $group | Where-Object { $_.State -eq 'Online' })
        foreach ($one in $online) { $one.State = 'Offline' }
        $group.OwnerNode = Get-StandInOtherNode $group
        foreach ($one in $online) { Set-StandInOnline $one }
    }
}

function Add-StandInCheckpoint($Resource, [Checkpoint] $Made) {
    foreach ($one in $Resource.StandInCheckpoints) {
        if ($one.Kind -eq $Made.Kind -and $one.Name -eq $Made.Name -and $one.Key -eq $Made.Key) {
            Stop-StandIn 183 "$($Made.Name) is a checkpoint of $Resource already"
        }
    }
    Save-StandInCheckpoint $Resource $Made
    $Resource.StandInCheckpoints += $Made
}

#endregion
#region What the parameters of a cmdlet choose

# The reference does not say of every cmdlet whether it takes names for wildcards: a test says it.
function Test-StandInNamed([string] $Name, $Patterns) {
    foreach ($one in @($Patterns)) {
        $found = if ($global:StandIn.Wildcards) { $Name -like $one } else { $Name -eq $one }
        if ($found) { return $true }
    }
    $false
}

function Select-StandInNamed($All, $Given, [string] $Parameter) {
    if (-not $Given.ContainsKey($Parameter)) { return $All }
    $found = @($All | Where-Object { Test-StandInNamed $_.Name $Given[$Parameter] })
    if ($found.Count -eq 0) { Stop-StandIn 5007 "there is no $($Given[$Parameter])" }
    $found
}

# What is named beside the thing that a cmdlet is about is no wildcard.
function Select-StandInBeside($All, $Names) {
    foreach ($name in @($Names)) {
        $found = Get-StandInOnly $All $name
        if ($null -eq $found) { Stop-StandIn 5007 "there is no $name" }
        $found
    }
}

function Select-StandInResource($Given, [string] $Parameter = 'Name') {
    $piped = $Given['InputObject']
    if ($piped -is [ClusterResource]) { return $piped }
    if ($piped -is [ClusterGroup]) { return Get-StandInResourcesOf $piped }
    if ($null -ne $piped -and $piped -isnot [Cluster]) { Stop-StandIn 87 "$piped has no resources" }
    Select-StandInNamed $global:StandIn.Resources $Given $Parameter
}

function Select-StandInGroup($Given, [string] $Parameter = 'Name') {
    $piped = $Given['InputObject']
    if ($piped -is [ClusterGroup]) { return $piped }
    if ($null -ne $piped -and $piped -isnot [Cluster]) { Stop-StandIn 87 "$piped is no group" }
    Select-StandInNamed $global:StandIn.Groups $Given $Parameter
}

# A cmdlet that changes one thing refuses to guess which.
function Select-StandInOne($Found) {
    if ($null -eq $Found -or @($Found).Count -ne 1) { Stop-StandIn 87 "one is wanted, not: $Found" }
    $Found
}

# Without a kind, both; without a name, all.
function Select-StandInCheckpoint($Resource, $Given) {
    foreach ($one in $Resource.StandInCheckpoints) {
        $wanted = if ($one.Kind -eq 'registry') { 'RegistryCheckpoint' } else { 'CryptoCheckpoint' }
        $any = -not $Given['RegistryCheckpoint'] -and -not $Given['CryptoCheckpoint']
        $name = $Given['CheckpointName']
        if (($any -or $Given[$wanted]) -and (-not $name -or (Test-StandInNamed $one.Name $name))) { $one }
    }
}

function Show-StandInCheckpoint($Resource, $Checkpoint) {
    if ($Checkpoint.Kind -eq 'registry') {
        return [pscustomobject] @{ Resource = $Resource; Name = $Checkpoint.Name }
    }
    [pscustomobject] @{
        Resource = $Resource; Name = $Checkpoint.Name; Type = $Checkpoint.Type; Key = $Checkpoint.Key
    }
}

#endregion
#region What each cmdlet does

$global:StandInWork = @{
    'Get-Cluster' = { param($Given) $global:StandIn.Cluster }
    'Get-ClusterNode' = { param($Given) Select-StandInNamed $global:StandIn.Nodes $Given 'Name' }
    'Get-ClusterGroup' = { param($Given) Select-StandInGroup $Given }
    'Get-ClusterResource' = { param($Given) Select-StandInResource $Given }
    'Get-ClusterOwnerNode' = {
        param($Given)
        if ($Given['InputObject'] -is [ClusterGroup] -or $Given['Group']) {
            $owned = Select-StandInGroup $Given 'Group'
        } else {
            $owned = Select-StandInResource $Given 'Resource'
        }
        [pscustomobject] @{ ClusterObject = $owned; OwnerNodes = $owned.StandInOwners }
    }
    'Get-ClusterResourceDependency' = {
        param($Given)
        foreach ($one in @(Select-StandInResource $Given 'Resource')) {
            $needs = @($one.StandInNeeds | ForEach-Object { "([$_])" }) -join ' and '
            [pscustomobject] @{ Resource = $one; DependencyExpression = $needs }
        }
    }
    'Get-ClusterCheckpoint' = {
        param($Given)
        foreach ($resource in @(Select-StandInResource $Given 'ResourceName')) {
            foreach ($one in @(Select-StandInCheckpoint $resource $Given)) {
                Show-StandInCheckpoint $resource $one
            }
        }
    }
    'Add-ClusterCheckpoint' = {
        param($Given)
        $resource = Select-StandInOne (Select-StandInResource $Given 'ResourceName')
        if (-not $Given['RegistryCheckpoint'] -and -not $Given['CryptoCheckpointKey']) {
            Stop-StandIn 87 'a key or a container is wanted'
        }
        # The page of CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT says that this fails.
        if ($Given['RegistryCheckpoint'] -like '\*') { Stop-StandIn 161 'a leading backslash' }
        $made = if ($Given['RegistryCheckpoint']) {
            [Checkpoint] @{ Kind = 'registry'; Name = $Given['RegistryCheckpoint'] }
        } else {
            [Checkpoint] @{
                Kind = 'crypto'
                Name = $Given['CryptoCheckpointName']
                Type = $Given['CryptoCheckpointType']
                Key = $Given['CryptoCheckpointKey']
            }
        }
        Add-StandInCheckpoint $resource $made
        Show-StandInCheckpoint $resource $made
    }
    'Remove-ClusterCheckpoint' = {
        param($Given)
        $resource = Select-StandInOne (Select-StandInResource $Given 'ResourceName')
        $gone = @(Select-StandInCheckpoint $resource $Given)
        if ($gone.Count -eq 0) { Stop-StandIn 2 "$resource has no such checkpoint" }
        $left = @($resource.StandInCheckpoints | Where-Object { $gone -notcontains $_ })
        $resource.StandInCheckpoints = $left
    }
    'Start-ClusterResource' = {
        param($Given)
        $resource = Select-StandInOne (Select-StandInResource $Given)
        Set-StandInOnline $resource
        $resource
    }
    'Stop-ClusterResource' = {
        param($Given)
        $resource = Select-StandInOne (Select-StandInResource $Given)
        Set-StandInOffline $resource
        $resource
    }
    'Start-ClusterGroup' = {
        param($Given)
        $group = Select-StandInOne (Select-StandInGroup $Given)
        foreach ($one in @(Get-StandInResourcesOf $group)) { Set-StandInOnline $one }
        $group
    }
    'Stop-ClusterGroup' = {
        param($Given)
        $group = Select-StandInOne (Select-StandInGroup $Given)
        foreach ($one in @(Get-StandInResourcesOf $group)) { Set-StandInOffline $one }
        $group
    }
    'Test-ClusterResourceFailure' = {
        param($Given)
        $resource = Select-StandInOne (Select-StandInResource $Given)
        $online = @($global:StandIn.Resources | Where-Object { $_.State -eq 'Online' })
        Set-StandInOffline $resource
        foreach ($one in $online) { Set-StandInOnline $one }
        $resource
    }
    'Add-ClusterResource' = {
        param($Given)
        $group = Select-StandInBeside $global:StandIn.Groups $Given['Group']
        $made = [ClusterResource] @{
            Name = $Given['Name']
            ResourceType = $Given['ResourceType']
            OwnerGroup = $group
            Cluster = $global:StandIn.Cluster
            StandInOwners = $global:StandIn.Nodes
        }
        $global:StandIn.Resources += $made
        $made
    }
    'Remove-ClusterResource' = {
        param($Given)
        foreach ($gone in @(Select-StandInResource $Given)) {
            Set-StandInOffline $gone
            foreach ($one in @(Get-StandInDependents $gone)) {
                $one.StandInNeeds = @($one.StandInNeeds | Where-Object { $_ -ne $gone })
            }
            $global:StandIn.Resources = @($global:StandIn.Resources | Where-Object { $_ -ne $gone })
        }
    }
    'Set-ClusterParameter' = { param($Given) $null = Select-StandInOne (Select-StandInResource $Given) }
    'Add-ClusterResourceDependency' = {
        param($Given)
        $resource = Select-StandInBeside $global:StandIn.Resources $Given['Resource']
        $resource.StandInNeeds += Select-StandInBeside $global:StandIn.Resources $Given['Provider']
        $resource
    }
    'Set-ClusterOwnerNode' = {
        param($Given)
        if ($Given['InputObject'] -is [ClusterGroup] -or $Given['Group']) {
            $owned = Select-StandInOne (Select-StandInGroup $Given 'Group')
        } else {
            $owned = Select-StandInOne (Select-StandInResource $Given 'Resource')
        }
        $owned.StandInOwners = @(Select-StandInBeside $global:StandIn.Nodes $Given['Owners'])
    }
    'Add-ClusterGroup' = {
        param($Given)
        $made = [ClusterGroup] @{
            Name = "$($Given['Name'])"
            OwnerNode = @($global:StandIn.Nodes)[0]
            Cluster = $global:StandIn.Cluster
        }
        $global:StandIn.Groups += $made
        $made
    }
    'Remove-ClusterGroup' = {
        param($Given)
        foreach ($gone in @(Select-StandInGroup $Given)) {
            $left = @($global:StandIn.Resources | Where-Object { $_.OwnerGroup -ne $gone })
            if ($left.Count -lt @($global:StandIn.Resources).Count -and -not $Given['RemoveResources']) {
                Stop-StandIn 5010 "$gone has resources"
            }
            $global:StandIn.Resources = $left
            $global:StandIn.Groups = @($global:StandIn.Groups | Where-Object { $_ -ne $gone })
        }
    }
    'Move-ClusterGroup' = {
        param($Given)
        $group = Select-StandInOne (Select-StandInGroup $Given)
        $node = if ($Given['Node']) {
            Select-StandInBeside $global:StandIn.Nodes $Given['Node']
        } else {
            Get-StandInOtherNode $group
        }
        Move-StandInGroup $group $node
        $group
    }
    'Start-ClusterNode' = {
        param($Given)
        foreach ($node in @(Select-StandInNamed $global:StandIn.Nodes $Given 'Name')) {
            $node.State = 'Up'
            $node
        }
    }
}

# A test sets $global:StandIn.Hook to act, or to throw, just before each change and each answer.
function Invoke-StandInHook([string] $Name) {
    if ($global:StandIn.Hook) { $null = & $global:StandIn.Hook $Name }
}

# Runs a cmdlet; one that asks gets an answer of those that the run was given, or fails.
# What fails is no terminating error, unless the script asks for that: so do the cmdlets.
function Invoke-StandIn([string] $Name, $Given, [bool] $Asks) {
    try {
        if ($Name.StartsWith('Get-')) { return & $global:StandInWork[$Name] $Given }
        $told = @($Name) + @($Given.Keys | Sort-Object | ForEach-Object { "-$_ $($Given[$_])" })
        if ($Given['WhatIf']) { return "What if: $told" }
        Invoke-StandInHook $Name
        $global:StandIn.Done += "$told"
        if ($Asks -and (Read-Host "$told") -notmatch '^[ay]') { return }
        $answer = @(& $global:StandInWork[$Name] $Given)
        Update-StandInCluster
    } catch {
        Write-Error -ErrorRecord $_
        return
    }
    $answer
}

#endregion
#region From the start of a run to its end

function New-StandIn($Start) {
    $cluster = [Cluster] @{ Name = 'C' }
    $global:StandIn = @{
        Cluster = $cluster
        Nodes = @($Start.nodes | ForEach-Object { [ClusterNode] @{ Name = $_; Cluster = $cluster } })
        Groups = @()
        Resources = @()
        Registry = @{}
        Here = $Start.here
        Wildcards = $Start.wildcards
        Answers = @($Start.answers)
        Asked = @()
        Done = @()
        Hook = $null
    }
    foreach ($node in $Start.nodes) {
        $tree = $global:StandIn.Registry[$node] = @{}
        if ($null -eq $Start.registry.PSObject.Properties[$node]) { continue }
        foreach ($key in @($Start.registry.$node.PSObject.Properties)) {
            $tree[$key.Name] = @{}
            foreach ($value in @($key.Value.PSObject.Properties)) {
                $isText = $value.Value -is [string]
                $content = if ($isText) { $value.Value } else { [int] $value.Value }
                $kind = if ($isText) { 'String' } else { 'DWord' }
                $tree[$key.Name][$value.Name] = @{ Kind = $kind; Content = $content }
            }
        }
    }
    foreach ($one in $Start.groups) {
        $global:StandIn.Groups += [ClusterGroup] @{
            Name = $one.name
            OwnerNode = Get-StandInOnly $global:StandIn.Nodes $one.owner
            StandInOwners = @($one.owners | ForEach-Object { Get-StandInOnly $global:StandIn.Nodes $_ })
            Cluster = $cluster
        }
    }
    foreach ($one in $Start.resources) {
        $made = [ClusterResource] @{
            Name = $one.name
            OwnerGroup = Get-StandInOnly $global:StandIn.Groups $one.group
            StandInOwners = @($one.owners | ForEach-Object { Get-StandInOnly $global:StandIn.Nodes $_ })
            Cluster = $cluster
        }
        $global:StandIn.Resources += $made
        foreach ($checkpoint in $one.checkpoints) {
            Add-StandInCheckpoint $made ([Checkpoint] @{
                Kind = $checkpoint.kind; Name = $checkpoint.name; Type = $checkpoint.type
                Key = $checkpoint.key; View = $checkpoint.view
            })
        }
    }
    $made = $global:StandIn.Resources
    foreach ($one in $Start.resources) {
        $resource = Get-StandInOnly $made $one.name
        $resource.StandInNeeds = @($one.needs | ForEach-Object { Get-StandInOnly $made $_ })
    }
    foreach ($name in $Start.online) { Set-StandInOnline (Get-StandInOnly $made $name) }
    Update-StandInCluster
}

# What became of it all, for the test.
function Get-StandInState {
    $state = @{ nodes = @{}; groups = @{}; resources = @{}; registry = @{} }
    $state.done = @($global:StandIn.Done)
    $state.asked = @($global:StandIn.Asked)
    foreach ($node in @($global:StandIn.Nodes)) {
        $state.nodes[$node.Name] = $node.State
        $tree = $state.registry[$node.Name] = @{}
        foreach ($key in @($global:StandIn.Registry[$node.Name].Keys)) {
            $tree[$key] = @{}
            $values = $global:StandIn.Registry[$node.Name][$key]
            foreach ($name in @($values.Keys)) { $tree[$key][$name] = $values[$name].Content }
        }
    }
    foreach ($one in @($global:StandIn.Groups)) {
        $state.groups[$one.Name] = @{
            state = $one.State
            owner = "$($one.OwnerNode)"
            owners = @($one.StandInOwners | ForEach-Object Name)
        }
    }
    foreach ($one in @($global:StandIn.Resources)) {
        $state.resources[$one.Name] = @{
            state = $one.State
            group = "$($one.OwnerGroup)"
            owners = @($one.StandInOwners | ForEach-Object Name)
            needs = @($one.StandInNeeds | ForEach-Object Name)
            checkpoints = @($one.StandInCheckpoints | ForEach-Object {
                if ($_.Kind -eq 'registry') { $_.Name } else { "$($_.Type)\$($_.Name)\$($_.Key)" }
            })
        }
    }
    $state
}

#endregion
