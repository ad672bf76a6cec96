<#
.SYNOPSIS
An adapter of clusckpt-adapter/1 for a Windows failover cluster.

.DESCRIPTION
NOT RUN BY THE AUTHORS ON A CLUSTER: written from the documented cmdlets of the module
FailoverClusters, PowerShell remoting and the class Microsoft.Win32.RegistryKey. Read it, and try
it on a cluster that may break, before you rely on it.

It reads requests of JSON-RPC 2.0 on standard input, one a line, and answers on standard output.
It changes only groups that it has created itself (it knows them by their description), and only
registry keys at or below AllowedRoots. Every node must accept PowerShell remoting.

At shutdown and at end of input it restores the cluster: it restarts the nodes that it crashed,
removes its groups, puts the AllowedRoots back as they were, and moves back the groups that a crash
displaced. If it was killed, run it again with the same arguments and empty input; that does all of
this but the last step.

Run it on a node that is not to crash, with Windows PowerShell, as in the example. The kit must wait
for each answer longer than PendingSeconds and CaptureSeconds.

.PARAMETER AllowedRoots
Keys below HKEY_LOCAL_MACHINE that it may write, checkpoint and delete, with their subkeys, in both
registry views. Give the kit's --key-prefix. Without a prefix the kit uses ten keys, which
clusckpt conform --dry-run lists; calls on keys that are not allowed are refused.

Each reset deletes these keys on every node, so choose one that does not exist. Existing content is
kept in Software\ClusckptSaved until the end. Its permissions are not kept.

.PARAMETER KeepState
Do not restore the cluster, so that you can inspect it. The next run without this switch restores it.

.PARAMETER PendingSeconds
How long it waits for what a call sets going.

.PARAMETER CaptureSeconds
How long it waits in CaptureDelayPasses.

.PARAMETER Nodes
All nodes of the cluster, for N1, N2 and so on, as the kit calls them; this one is best the last.
Left out, the nodes have the names that the kit has for them.

.EXAMPLE
clusckpt conform --suite quick --key-prefix Software\ClusckptTest --timeout 600 -- powershell.exe -NoProfile -NonInteractive -ExecutionPolicy Bypass -InputFormat None -File ClusterAdapter.ps1 -AllowedRoots Software\ClusckptTest -Nodes SQLNODE2,SQLNODE1

Without -InputFormat None, PowerShell may read requests before the adapter does; without
-NonInteractive it may take them for answers to questions of its own.
#>
#Requires -Version 5.1
#Requires -Modules FailoverClusters
[CmdletBinding()]
param(
    [Parameter(Mandatory)] [ValidatePattern('^[^\\]+\\[^\\]')] [string[]] $AllowedRoots,
    [ValidateRange(1, 3600)] [int] $PendingSeconds = 60,
    [ValidateRange(1, 3600)] [int] $CaptureSeconds = 60,
    [string[]] $Nodes = @(),
    [switch] $KeepState
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$WarningPreference = 'SilentlyContinue' # PowerShell writes warnings to standard output
$OwnGroup = 'Created by the clusckpt adapter; it may be removed.'
$Sessions = @{}
$Displaced = @{} # the owners of other groups before a crash
# What has to be undone is recorded on each node, so that it outlasts a killed adapter.
$Journal = 'Software\ClusckptSaved'
# With -File, PowerShell takes a list for one text. A name of a key may have commas in it as well.
$AllowedRoots = $AllowedRoots -split ',\s*(?=(?:Software|System)\\)'
$shared = 'Software(\\Wow6432Node)?(\\(Classes|ClusckptSaved|Microsoft(\\Windows.*)?|Policies))?'
foreach ($root in $AllowedRoots) {
    if ($root -match "^($shared|System\\[^\\]+(\\[^\\]+)?|Cluster\\.*)\\*$") {
        throw "AllowedRoots: each reset would delete $root. Use a new key, such as Software\ClusckptTest."
    }
}
$NamesHere = @{}
$NamesOfKit = @{}
foreach ($node in @($Nodes -split ',' | Where-Object { $_ -ne '' })) {
    $called = "N$($NamesHere.Count + 1)"
    $NamesHere[$called] = $node
    $NamesOfKit[$node] = $called
}

#region Registry of a node

# Runs on the node. $ErrorActionPreference and the functions of this file are not known there.
$RegistryWork = {
    param($Action, $Key, $View, $Name, $Value)
    $ErrorActionPreference = 'Stop'
    if ($null -eq $global:ClusckptHandles) { $global:ClusckptHandles = @{} }
    $views = @{ 'native' = 'Default'; '32' = 'Registry32'; '64' = 'Registry64' }
    $machine = [Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', $views[$View])
    switch ($Action) {
        'create' { $machine.CreateSubKey($Key).Close(); return 0 }
        'set' {
            $opened = $machine.CreateSubKey($Key)
            $content = $Value.Content
            if ($Value.Kind -eq 'MultiString') { $content = [string[]] $content } # it came as a list
            $opened.SetValue($Name, $content, $Value.Kind)
            $opened.Close()
            return 0
        }
        'deletetree' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -eq $opened) { return 2 }
            $opened.Close()
            $machine.DeleteSubKeyTree($Key)
            return 0
        }
        'deletevalue' {
            $opened = $machine.OpenSubKey($Key, $true)
            if ($null -eq $opened) { return 2 }
            $found = $opened.GetValueNames() -contains $Name
            if ($found) { $opened.DeleteValue($Name) }
            $opened.Close()
            if ($found) { return 0 } else { return 2 }
        }
        'open' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -eq $opened) { return 2 }
            $global:ClusckptHandles["$View $Key"] += @($opened)
            return 0
        }
        'close' {
            foreach ($opened in @($global:ClusckptHandles["$View $Key"])) {
                if ($null -ne $opened) { $opened.Close() }
            }
            $global:ClusckptHandles.Remove("$View $Key")
            return 0
        }
        'closeall' {
            foreach ($handles in $global:ClusckptHandles.Values) {
                foreach ($opened in $handles) { $opened.Close() }
            }
            $global:ClusckptHandles = @{}
        }
        'copy' {
            $null = reg.exe copy "HKLM\$Key" "HKLM\$Name" /s /f "/reg:$View"
            if ($LASTEXITCODE -ne 0) { throw "cannot copy $Key to $Name" }
        }
        'names' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -ne $opened) { $opened.GetValueNames(); $opened.Close() }
        }
        'read' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -eq $opened) { return $false }
            $true
            foreach ($one in $Name) {
                if ($opened.GetValueNames() -notcontains $one) { continue }
                [pscustomobject] @{
                    Name = $one
                    Kind = "$($opened.GetValueKind($one))"
                    Content = $opened.GetValue($one, $null, 'DoNotExpandEnvironmentNames')
                }
            }
            $opened.Close()
        }
    }
}

function Get-NodeSession([string] $Node) {
    if (-not $Sessions.ContainsKey($Node) -or $Sessions[$Node].State -ne 'Opened') {
        $Sessions[$Node] = New-PSSession -ComputerName $Node
    }
    $Sessions[$Node]
}

function Invoke-RegistryWork([string] $Node, [string] $Action, [string] $Key, [string] $View,
                             $Name, $Value) {
    $arguments = @($Action, $Key, $View, $Name, $Value)
    Invoke-Command -Session (Get-NodeSession $Node) -ScriptBlock $RegistryWork `
        -ArgumentList $arguments
}

function Test-Under([string] $Key, [string] $Root) {
    $inner, $outer = @($Key, $Root) -replace '^\\?Software\\(Wow6432Node\\)?', 'Software\'
    "$inner\".StartsWith("$($outer.TrimEnd('\'))\", 'OrdinalIgnoreCase')
}

function Assert-Allowed([string] $Key) {
    foreach ($root in $AllowedRoots) { if (Test-Under $Key $root) { return } }
    Stop-Unsupported "the key $Key is not at or below one of the AllowedRoots"
}

function ConvertTo-RegistryValue($Written) {
    if ($Written -is [string]) { return @{ Kind = 'String'; Content = $Written } }
    if ($Written -is [datetime]) { Stop-Unsupported 'PowerShell 7 reads such a text as a date' }
    if ($Written -is [ValueType]) {
        $bits = [BitConverter]::ToInt32([BitConverter]::GetBytes([uint32] $Written), 0)
        return @{ Kind = 'DWord'; Content = $bits }
    }
    $bytes = ConvertFrom-Hex $Written.hex
    $text = [Text.Encoding]::Unicode.GetString($bytes).TrimEnd([char] 0)
    switch ($Written.type) {
        'REG_BINARY' { return @{ Kind = 'Binary'; Content = $bytes } }
        'REG_NONE' { return @{ Kind = 'None'; Content = $bytes } }
        'REG_QWORD' { return @{ Kind = 'QWord'; Content = [BitConverter]::ToInt64($bytes, 0) } }
        'REG_EXPAND_SZ' { return @{ Kind = 'ExpandString'; Content = $text } }
        'REG_MULTI_SZ' {
            $texts = [string[]] @($text.Split([char] 0) | Where-Object { $_ -ne '' })
            $value = @{ Kind = 'MultiString'; Content = $texts }
            if ((ConvertFrom-RegistryValue $value).hex -eq $Written.hex) { return $value }
            Stop-Unsupported 'RegistryKey would write other bytes for this REG_MULTI_SZ'
        }
        default { Stop-Unsupported "values of the type $($Written.type) cannot be written by this adapter" }
    }
}

function ConvertFrom-RegistryValue($Value) {
    $unicode = [Text.Encoding]::Unicode
    switch ($Value.Kind) {
        'String' { return $Value.Content }
        'DWord' {
            return [BitConverter]::ToUInt32([BitConverter]::GetBytes([int] $Value.Content), 0)
        }
        'QWord' {
            $bytes = [BitConverter]::GetBytes([long] $Value.Content)
            return New-RawValue 'REG_QWORD' $bytes
        }
        'ExpandString' {
            return New-RawValue 'REG_EXPAND_SZ' $unicode.GetBytes("$($Value.Content)`0")
        }
        'MultiString' {
            $joined = -join ($Value.Content | ForEach-Object { "$_`0" })
            return New-RawValue 'REG_MULTI_SZ' $unicode.GetBytes("$joined`0")
        }
        'Binary' { return New-RawValue 'REG_BINARY' $Value.Content }
        'None' { return New-RawValue 'REG_NONE' $Value.Content }
        default { throw "values of the kind $($Value.Kind) cannot be read by this adapter" }
    }
}

function New-RawValue([string] $Type, [byte[]] $Bytes) {
    [ordered] @{ type = $Type; hex = -join ($Bytes | ForEach-Object { $_.ToString('x2') }) }
}

function ConvertFrom-Hex([string] $Digits) {
    $bytes = [byte[]]::new($Digits.Length / 2)
    for ($at = 0; $at -lt $bytes.Length; $at++) {
        $bytes[$at] = [Convert]::ToByte($Digits.Substring(2 * $at, 2), 16)
    }
    , $bytes
}

#endregion
#region Calls: each returns the status

# The kit leaves out what is answered as not supported; any other error would be a fault.
function Stop-Unsupported([string] $Reason) {
    throw [NotSupportedException] $Reason
}

function Get-Field($Parameters, [string] $Name, $Default) {
    $field = $Parameters.PSObject.Properties[$Name]
    if ($null -eq $field) { $Default } else { $field.Value }
}

function Write-Key($Parameters, [string] $Action, $Name, $Value) {
    Assert-Allowed $Parameters.key
    $view = Get-Field $Parameters 'view' 'native'
    # An answer of Invoke-Command says where it is from, and ConvertTo-Json would write that as well.
    [int] (Invoke-RegistryWork $Parameters.node $Action $Parameters.key $view $Name $Value)
}

function Invoke-RegCreateKeyEx($Parameters) { Write-Key $Parameters 'create' }

function Invoke-RegSetValueEx($Parameters) {
    Write-Key $Parameters 'set' $Parameters.name (ConvertTo-RegistryValue $Parameters.value)
}

function Invoke-RegDeleteValue($Parameters) { Write-Key $Parameters 'deletevalue' $Parameters.name }

function Invoke-RegDeleteTree($Parameters) { Write-Key $Parameters 'deletetree' }

function Invoke-RegOpenKeyEx($Parameters) { Write-Key $Parameters 'open' }

function Invoke-RegCloseKey($Parameters) { Write-Key $Parameters 'close' }

function Invoke-ClusterResourceControl($Parameters) {
    $resource = Get-OwnResource $Parameters.resource
    foreach ($field in $Parameters.PSObject.Properties) {
        # A cmdlet takes a list of any size, as a large buffer does.
        $large = $field.Name -eq 'output_size' -and $field.Value -ge 4096
        if (-not $large -and 'call', 'resource', 'code', 'input' -notcontains $field.Name) {
            Stop-Unsupported "a cmdlet cannot say $($field.Name)"
        }
    }
    $text = Get-Field $Parameters 'input' $null
    if (-not $text -and $Parameters.code -notmatch '_GET_') { Stop-Unsupported 'a cmdlet needs an input' }
    switch ($Parameters.code) {
        'CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT' {
            Assert-Allowed $text # a restore overwrites the key
            $null = $resource | Add-ClusterCheckpoint -RegistryCheckpoint $text
        }
        'CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT' {
            Remove-Checkpoint $resource @{ RegistryCheckpoint = $true } $text
        }
        'CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS' {
            $null = $resource | Get-ClusterCheckpoint -RegistryCheckpoint
        }
        'CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT' {
            $type, $provider, $key = Split-Container $text
            $container = @{ CryptoCheckpointType = $type; CryptoCheckpointKey = $key }
            if ($provider) { $container.CryptoCheckpointName = $provider }
            $null = $resource | Add-ClusterCheckpoint @container
        }
        'CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT' {
            $type, $provider, $key = Split-Container $text
            Remove-Checkpoint $resource @{ CryptoCheckpoint = $true } $provider $key
        }
        'CLUSCTL_RESOURCE_GET_CRYPTO_CHECKPOINTS' {
            $null = $resource | Get-ClusterCheckpoint -CryptoCheckpoint
        }
        default { Stop-Unsupported "the control code $($Parameters.code) cannot be sent by a cmdlet" }
    }
    0
}

function Split-Container([string] $Text) {
    $parts = $Text.Split([char[]] '\', 3)
    if ($parts.Count -ne 3) { Stop-Unsupported 'a cmdlet needs a type, a provider and a key' }
    $parts
}

# The cmdlet knows a checkpoint by its kind and its name, which it may take for a wildcard, and the
# name of a key container is that of its provider: it is asked only if no other checkpoint can go.
function Remove-Checkpoint($Resource, [hashtable] $Kind, [string] $Name, [string] $Key) {
    $alike = @($Resource | Get-ClusterCheckpoint @Kind | Where-Object { $_.Name -eq $Name })
    $others = @($alike | Where-Object { $Key -ne '' -and $_.Key -ne $Key })
    if ($Name -eq '' -or [WildcardPattern]::ContainsWildcardCharacters($Name) -or
        $alike.Count -gt 1 -or $others.Count -gt 0) {
        Stop-Unsupported 'Remove-ClusterCheckpoint could remove another checkpoint'
    }
    $null = $Resource | Remove-ClusterCheckpoint @Kind -CheckpointName $Name -Force
    if ($alike.Count -eq 0) { Stop-Unsupported 'a cmdlet does not say that nothing was removed' }
}

function Invoke-CreateClusterResource($Parameters) {
    $null = New-TestResource $Parameters.resource $Parameters.group
    0
}

function Invoke-OnlineClusterResource($Parameters) {
    $null = Get-OwnResource $Parameters.resource | Start-ClusterResource -Wait $PendingSeconds
    0
}

function Invoke-OfflineClusterResource($Parameters) {
    $null = Get-OwnResource $Parameters.resource | Stop-ClusterResource -Wait $PendingSeconds
    0
}

function Invoke-FailClusterResource($Parameters) {
    $null = Get-OwnResource $Parameters.resource | Test-ClusterResourceFailure
    Wait-WhilePending
    0
}

function Invoke-DeleteClusterResource($Parameters) {
    $null = Get-OwnResource $Parameters.resource | Remove-ClusterResource -Force
    0
}

function Invoke-MoveClusterGroup($Parameters) {
    $group = Get-OwnGroup $Parameters.group
    $node = Get-Field $Parameters 'node' $null
    $where = if ($null -eq $node) { @{} } else { @{ Node = $node } }
    $null = $group | Move-ClusterGroup @where -Wait $PendingSeconds
    0
}

function Invoke-NodeCrash($Parameters) {
    if ($Parameters.node -eq $env:COMPUTERNAME) {
        Stop-Unsupported 'the adapter asks the node that it runs on, which therefore has to stay up'
    }
    Save-Node $Parameters.node
    # The service is disabled first, because its recovery action would start it at once.
    Invoke-Command -Session (Get-NodeSession $Parameters.node) -ScriptBlock {
        Set-Service -Name ClusSvc -StartupType Disabled
        Stop-Process -Name clussvc -Force
    }
    # Until the others notice, its resources are shown as they were.
    Wait-While { @(Get-UpNode) -contains $Parameters.node }
    Wait-WhilePending
    $null
}

function Invoke-NodeJoin($Parameters) {
    $type = if ((Read-Value $Parameters.node $Journal 'ClusSvc') -eq 'Manual') { 'Manual' } else { 'Automatic' }
    Invoke-Command -Session (Get-NodeSession $Parameters.node) -ArgumentList $type -ScriptBlock {
        param($Type)
        Set-Service -Name ClusSvc -StartupType $Type
    }
    # A node that has crashed a few times is kept out of the cluster for hours.
    if (@(Get-UpNode) -notcontains $Parameters.node) {
        $null = Start-ClusterNode -Name $Parameters.node -ClearQuarantine -Wait $PendingSeconds
    }
    $null = Invoke-RegistryWork $Parameters.node 'deletevalue' $Journal '64' 'ClusSvc'
    Wait-WhilePending
    $null
}

function Invoke-CaptureDelayPasses($Parameters) {
    Start-Sleep -Seconds $CaptureSeconds
    $null
}

#endregion
#region The cluster

# Cmdlets may take a name for a wildcard. What is not there has the status that the API gives.
function Get-Named($All, [string] $Name, [int] $Missing) {
    foreach ($one in $All) { if ($one.Name -eq $Name) { return $one } }
    throw [ComponentModel.Win32Exception]::new($Missing)
}

function Get-OwnGroup([string] $Name) {
    $group = Get-Named (Get-ClusterGroup) $Name 5013 # ERROR_GROUP_NOT_FOUND
    if ($group.Description -ne $OwnGroup) { throw "the group $Name was not created by this adapter" }
    $group
}

function Get-OwnResource([string] $Name) {
    $resource = Get-Named (Get-ClusterResource) $Name 5007 # ERROR_RESOURCE_NOT_FOUND
    $null = Get-OwnGroup "$($resource.OwnerGroup)"
    $resource
}

function New-TestResource([string] $Name, [string] $Group) {
    $null = Get-OwnGroup $Group
    $made = Add-ClusterResource -Name $Name -Group $Group -ResourceType 'Generic Application'
    $null = $made | Set-ClusterParameter -Multiple @{
        CommandLine = 'ping.exe -t 127.0.0.1'
        CurrentDirectory = $env:SystemRoot
    }
    $made
}

function Wait-WhilePending {
    Wait-While { @(Get-ClusterResource | Where-Object { "$($_.State)" -match 'Pending' }).Count -gt 0 }
}

function Wait-While([scriptblock] $IsSo) {
    $deadline = (Get-Date).AddSeconds($PendingSeconds)
    do { Start-Sleep -Seconds 1 } while ((& $IsSo) -and (Get-Date) -lt $deadline)
}

function Get-UpNode {
    Get-ClusterNode | Where-Object { "$($_.State)" -eq 'Up' } | ForEach-Object { $_.Name }
}

function Remove-OwnGroups {
    foreach ($group in @(Get-ClusterGroup | Where-Object { $_.Description -eq $OwnGroup })) {
        $group | Remove-ClusterGroup -RemoveResources -Force
    }
}

# A group would go to any other node as well, which the kit does not know.
function Reset-Nodes([string[]] $Wanted) {
    $names = @(Get-ClusterNode | ForEach-Object { $_.Name })
    if ("$($names | Sort-Object)" -ne "$($Wanted | Sort-Object)") {
        Stop-Unsupported "the nodes of the cluster are $names"
    }
    foreach ($node in $names) {
        if (@(Get-UpNode) -notcontains $node) { $null = Invoke-NodeJoin @{ node = $node } }
    }
}

function Reset-Registry($Registry, [string[]] $Nodes) {
    foreach ($node in $Nodes) {
        Invoke-RegistryWork $node 'closeall' '' 'native'
        Save-Registry $node
        foreach ($root in $AllowedRoots) {
            foreach ($view in '64', '32') { $null = Invoke-RegistryWork $node 'deletetree' $root $view }
        }
    }
    foreach ($node in @($Registry.PSObject.Properties)) {
        foreach ($key in @($node.Value.PSObject.Properties)) {
            Assert-Allowed $key.Name
            $null = Invoke-RegistryWork $node.Name 'create' $key.Name 'native'
            foreach ($one in @($key.Value.PSObject.Properties)) {
                $value = ConvertTo-RegistryValue $one.Value
                $name = $one.Name.TrimEnd([char] 0) # see ConvertFrom-Line
                $null = Invoke-RegistryWork $node.Name 'set' $key.Name 'native' $name $value
            }
        }
    }
}

function Reset-Group($Group) {
    $made = Add-ClusterGroup -Name $Group.name
    $made.Description = $OwnGroup
    if (Get-Field $Group 'preferred_owners' $null) {
        $null = $made | Set-ClusterOwnerNode -Owners $Group.preferred_owners
    }
    $owner = Get-Field $Group 'owner' "$($made.OwnerNode)"
    if ($owner -ne "$($made.OwnerNode)") { $null = $made | Move-ClusterGroup -Node $owner }
}

function Reset-Resource($Resource) {
    $made = New-TestResource $Resource.name $Resource.group
    if (Get-Field $Resource 'possible_owners' $null) {
        $null = $made | Set-ClusterOwnerNode -Owners $Resource.possible_owners
    }
    foreach ($checkpoint in @(Get-Field $Resource 'registry_checkpoints' @())) {
        if ((Get-Field $checkpoint 'view' 'native') -ne 'native') { Stop-Unsupported 'a cmdlet has no view' }
        Assert-Allowed $checkpoint.key
        try { $null = $made | Add-ClusterCheckpoint -RegistryCheckpoint $checkpoint.key } catch {
            # Where there is no such key, the add may fail, and there is no such start.
            Stop-Unsupported "the checkpoint $($checkpoint.key) cannot be set up: $_"
        }
    }
    if (@(Get-Field $Resource 'crypto_checkpoints' @()).Count -gt 0) {
        Stop-Unsupported 'key containers cannot be set up by this adapter'
    }
}

#endregion
#region Saving and restoring the cluster

function Read-Value([string] $Node, [string] $Key, [string] $Name) {
    $null, $found = Invoke-RegistryWork $Node 'read' $Key '64' @($Name)
    if ($null -ne $found) { $found.Content }
}

function Write-Journal([string] $Node, [string] $Name, [string] $Text) {
    $null = Invoke-RegistryWork $Node 'set' $Journal '64' $Name (ConvertTo-RegistryValue $Text)
}

function Get-SavedRoot {
    foreach ($root in $AllowedRoots) {
        foreach ($view in '64', '32') {
            $entry = "$view $([uri]::EscapeDataString($root.ToUpperInvariant()))"
            @{ Key = $root; View = $view; Entry = $entry; Copy = "$Journal\$entry" }
        }
    }
}

# The cluster would capture the deletion of a key that another resource checkpoints.
function Assert-RootsUnused {
    foreach ($resource in Get-ClusterResource) {
        foreach ($checkpoint in @($resource | Get-ClusterCheckpoint -RegistryCheckpoint)) {
            foreach ($root in $AllowedRoots) {
                if ((Test-Under $checkpoint.Name $root) -or (Test-Under $root $checkpoint.Name)) {
                    throw "the resource $resource checkpoints $($checkpoint.Name); choose other AllowedRoots"
                }
            }
        }
    }
}

function Save-Registry([string] $Node) {
    foreach ($root in Get-SavedRoot) {
        if (Read-Value $Node $Journal $root.Entry) { continue }
        $state = 'absent'
        if (Invoke-RegistryWork $Node 'read' $root.Key $root.View @()) {
            $null = Invoke-RegistryWork $Node 'deletetree' $root.Copy $root.View
            Invoke-RegistryWork $Node 'copy' $root.Key $root.View $root.Copy
            $state = 'copied'
        }
        Write-Journal $Node $root.Entry $state
    }
}

function Restore-Registry([string] $Node) {
    Invoke-RegistryWork $Node 'closeall' '' 'native'
    foreach ($root in Get-SavedRoot) {
        $state = Read-Value $Node $Journal $root.Entry
        if (-not $state) { continue }
        $null = Invoke-RegistryWork $Node 'deletetree' $root.Key $root.View
        if ($state -eq 'copied') { Invoke-RegistryWork $Node 'copy' $root.Copy $root.View $root.Key }
        $null = Invoke-RegistryWork $Node 'deletevalue' $Journal '64' $root.Entry
    }
    # A run with other AllowedRoots may have left entries.
    if (@(Invoke-RegistryWork $Node 'names' $Journal '64').Count -eq 0) {
        foreach ($view in '64', '32') { $null = Invoke-RegistryWork $Node 'deletetree' $Journal $view }
    }
}

function Save-Node([string] $Node) {
    $start = Read-Value $Node 'System\CurrentControlSet\Services\ClusSvc' 'Start'
    Write-Journal $Node 'ClusSvc' $(if ($start -eq 3) { 'Manual' } else { 'Automatic' })
    foreach ($group in Get-ClusterGroup) {
        $isForeign = $group.Description -ne $OwnGroup -and "$($group.OwnerNode)" -eq $Node
        if ($isForeign -and -not $Displaced.ContainsKey($group.Name)) { $Displaced[$group.Name] = $Node }
    }
}

# A step that fails does not stop the others.
function Restore-Cluster {
    if ($KeepState) { return }
    $names = @(Get-ClusterNode | ForEach-Object { $_.Name })
    $problems = @()
    foreach ($node in $names) {
        try {
            if (Read-Value $node $Journal 'ClusSvc') { $null = Invoke-NodeJoin @{ node = $node } }
        } catch { $problems += "the node ${node}: $_" }
    }
    try {
        # The keys wait for this, because a test resource could overwrite them again.
        Remove-OwnGroups
        foreach ($node in $names) {
            try { Restore-Registry $node } catch { $problems += "the registry of ${node}: $_" }
        }
    } catch { $problems += "the test groups and keys: $_" }
    foreach ($group in Get-ClusterGroup) {
        $owner = $Displaced[$group.Name]
        if (-not $owner -or $owner -eq "$($group.OwnerNode)") { continue }
        try {
            $null = $group | Move-ClusterGroup -Node $owner -Wait $PendingSeconds
        } catch { $problems += "the group ${group}: $_" }
    }
    if ($problems) { throw "not restored: $($problems -join '; ')" }
}

#endregion
#region Methods of the protocol

$Calls = @(
    'RegCreateKeyEx', 'RegSetValueEx', 'RegDeleteValue', 'RegDeleteTree', 'RegOpenKeyEx',
    'RegCloseKey', 'ClusterResourceControl', 'CreateClusterResource', 'OnlineClusterResource',
    'OfflineClusterResource', 'FailClusterResource', 'DeleteClusterResource', 'MoveClusterGroup',
    'NodeCrash', 'NodeJoin', 'CaptureDelayPasses'
)
$Observes = @('states', 'owners', 'registry', 'checkpoints', 'groups')

function Get-Capabilities {
    $cluster = Get-Cluster
    [ordered] @{
        protocol = 'clusckpt-adapter/1'
        implementation = [ordered] @{
            name = 'Windows failover cluster'
            version = "$([Environment]::OSVersion.Version) ($($cluster.Name))"
        }
        calls = $Calls
        observes = $Observes
        nodes = @(Get-ClusterNode).Count
        platform = 'x64'
    }
}

function Reset-Cluster($Parameters) {
    $cluster = $Parameters.cluster
    if (Get-Field $Parameters 'containers' $null) {
        Stop-Unsupported 'key containers cannot be set up by this adapter'
    }
    if ((Get-Field $cluster 'platform' 'x64') -ne 'x64') {
        Stop-Unsupported 'a 32-bit Windows cannot be set up by this adapter'
    }
    Reset-Nodes $cluster.nodes
    Remove-OwnGroups
    Assert-RootsUnused
    Reset-Registry (Get-Field $Parameters 'registry' ([pscustomobject] @{})) $cluster.nodes
    foreach ($group in $cluster.groups) { Reset-Group $group }
    foreach ($resource in $cluster.resources) { Reset-Resource $resource }
    foreach ($resource in $cluster.resources) {
        foreach ($needed in @(Get-Field $resource 'dependencies' @())) {
            $null = Add-ClusterResourceDependency -Resource $resource.name -Provider $needed
        }
    }
}

function Get-Observation($Parameters) {
    $up = @(Get-UpNode)
    $seen = [ordered] @{ states = @{}; owners = @{}; groups = @{}; checkpoints = @{}; registry = @{} }
    $resources = @{}
    foreach ($one in Get-ClusterResource) { $resources[$one.Name] = $one }
    $groups = @{}
    foreach ($one in Get-ClusterGroup) { $groups[$one.Name] = $one }
    foreach ($name in @(Get-Field $Parameters 'states' @() | Where-Object { $resources[$_] })) {
        $seen.states[$name] = "$($resources[$name].State)"
    }
    foreach ($name in @(Get-Field $Parameters 'owners' @() | Where-Object { $groups[$_] })) {
        $seen.owners[$name] = "$($groups[$name].OwnerNode)"
    }
    foreach ($name in @(Get-Field $Parameters 'groups' @() | Where-Object { $groups[$_] })) {
        $seen.groups[$name] = "$($groups[$name].State)"
    }
    foreach ($name in @(Get-Field $Parameters 'checkpoints' @() | Where-Object { $resources[$_] })) {
        $listed = $resources[$name] | Get-ClusterCheckpoint -RegistryCheckpoint
        $seen.checkpoints[$name] = @($listed | ForEach-Object { "$($_.Name)" })
    }
    $asked = Get-Field $Parameters 'registry' ([pscustomobject] @{})
    foreach ($node in @($asked.PSObject.Properties | Where-Object { $up -contains $_.Name })) {
        $seen.registry[$node.Name] = Get-ObservedTree $node.Name $node.Value
    }
    $seen
}

function Get-ObservedTree([string] $Node, $Keys) {
    $tree = @{}
    foreach ($key in @($Keys.PSObject.Properties)) {
        $there, $found = Invoke-RegistryWork $Node 'read' $key.Name 'native' @($key.Value)
        $tree[$key.Name] = $null
        if (-not $there) { continue }
        $values = @{}
        foreach ($name in $key.Value) { $values[$name] = $null }
        foreach ($one in $found) { $values[$one.Name] = ConvertFrom-RegistryValue $one }
        $tree[$key.Name] = $values
    }
    $tree
}

function Invoke-Call([string] $Method, $Parameters) {
    try {
        $status = & "Invoke-$Method" $Parameters
    } catch {
        $status = Get-NativeStatus $_.Exception
        if ($null -eq $status) { throw }
    }
    [ordered] @{ returned = $status }
}

function Get-NativeStatus([Exception] $Thrown) {
    for ($one = $Thrown; $null -ne $one; $one = $one.InnerException) {
        if ($one -is [ComponentModel.Win32Exception]) { return $one.NativeErrorCode }
    }
}

function Invoke-Method([string] $Method, $Parameters) {
    switch ($Method) {
        'initialize' { return Get-Capabilities }
        'reset' { $null = Reset-Cluster $Parameters; return $null }
        'observe' { return Get-Observation $Parameters }
        'shutdown' { $null = Restore-Cluster; return $null }
    }
    if ($Calls -cnotcontains $Method) { throw [MissingMethodException] "there is no method $Method" }
    Invoke-Call $Method $Parameters
}

# In a line of the protocol, each text that is a name of a node becomes its other name.
function Rename-Node([string] $Line, [hashtable] $Names) {
    [regex]::Replace($Line, '(?<=")[\w-]+(?=")', {
        param($found)
        if ($Names.ContainsKey($found.Value)) { $Names[$found.Value] } else { $found.Value }
    })
}

# PowerShell reads no object with an empty name, which is that of the default value of a key.
function ConvertFrom-Line([string] $Line) {
    $named = $Line -replace '(?<=[{,]\s*)""(?=\s*:)', '"\u0000"'
    ConvertFrom-Json -InputObject (Rename-Node $named $NamesHere)
}

function Write-Response($Id, [string] $Name, $Content) {
    $response = [ordered] @{ jsonrpc = '2.0'; id = $Id; $Name = $Content }
    $line = ConvertTo-Json -InputObject $response -Compress -Depth 32
    $Output.WriteLine((Rename-Node $line $NamesOfKit))
}

function Write-Fault($Id, [int] $Code, [string] $Message) {
    Write-Response $Id 'error' ([ordered] @{ code = $Code; message = $Message })
}

#endregion

# The console would read and write in the code page of the system.
$utf8 = [Text.UTF8Encoding]::new($false)
$requests = [IO.StreamReader]::new([Console]::OpenStandardInput(), $utf8)
$Output = [IO.StreamWriter]::new([Console]::OpenStandardOutput(), $utf8)
$Output.AutoFlush = $true
$method = ''
try {
    while ($null -ne ($line = $requests.ReadLine())) {
        try {
            $request = ConvertFrom-Line $line
        } catch {
            Write-Fault $null -32700 "$_"
            continue
        }
        # Whatever a cmdlet returns is a [pscustomobject], numbers too.
        if ($request -isnot [Management.Automation.PSCustomObject]) {
            Write-Fault $null -32600 'a request is an object'
            continue
        }
        $id = Get-Field $request 'id' $null
        $method = Get-Field $request 'method' ''
        try {
            $result = Invoke-Method $method (Get-Field $request 'params' ([pscustomobject] @{}))
            Write-Response $id 'result' $result
        } catch [MissingMethodException] {
            Write-Fault $id -32601 "$_"
        } catch [NotSupportedException] {
            Write-Fault $id -32602 "$_"
        } catch {
            Write-Fault $id -32000 "$_"
        }
        if ($method -eq 'shutdown') { break }
    }
} finally {
    if ($method -ne 'shutdown') { $null = Restore-Cluster }
    foreach ($session in @($Sessions.Values)) { Remove-PSSession -Session $session }
}
