<#
.SYNOPSIS
Connects clusckpt conform to a Windows failover cluster (protocol clusckpt-adapter/1).

.DESCRIPTION
NOT RUN BY THE AUTHORS ON A CLUSTER: this script is based on the documentation of the
FailoverClusters module, PowerShell remoting and Microsoft.Win32.RegistryKey. It has run only
against a mock cluster. Review it, and rehearse it in a lab on a disposable cluster.

The adapter reads JSON-RPC 2.0 requests from standard input, one per line, and writes responses to
standard output. It changes only groups that it created (identified by their description) and
registry keys at or below AllowedRoots. Every node must accept PowerShell remoting and must be up.
The adapter crashes no node without -AllowNodeCrash, and none whose service is disabled. It starts
only nodes that it crashed.

On shutdown or end of input, the adapter cleans up: it restarts the nodes that it crashed, removes
its groups, deletes the AllowedRoots, and moves back the groups that failed over. If the adapter
was killed, run it again with the same arguments and empty input. That performs every cleanup step
except moving groups back. If the cluster has lost quorum, that run needs -Nodes.

Run the adapter with Windows PowerShell on a node that the tests will not crash, as in the example.
Set the --timeout of clusckpt conform higher than PendingSeconds and CaptureSeconds.

.PARAMETER AllowedRoots
Keys below HKEY_LOCAL_MACHINE that the adapter may write, checkpoint and delete, including their
subkeys, in both registry views. Pass the same key as --key-prefix. Without a prefix, clusckpt uses
the ten keys that clusckpt conform --dry-run lists. The adapter refuses calls on any other key.

Each reset deletes these keys on every node. The adapter therefore refuses a key that already exists,
unless its journal in Software\ClusckptSaved shows that an earlier run created it.

.PARAMETER AllowNodeCrash
Declares NodeCrash, which kills the cluster service of a node. A cluster that needs that node for a
majority loses its quorum. Without this switch, no test shows what survives the crash of a node.

.PARAMETER AllowRoleFailover
With -AllowNodeCrash, also crashes a node that owns groups that the adapter did not create, including the core
groups. They fail over, which interrupts them and restores their checkpoints on another node.

.PARAMETER KeepState
Skips cleanup so that you can inspect the cluster. The next run without this switch cleans up.

.PARAMETER PendingSeconds
The maximum time to wait for a pending operation, such as an online, a move or a failover.

.PARAMETER CaptureSeconds
The time that CaptureDelayPasses waits for the cluster service to capture changes.

.PARAMETER Nodes
The names of all cluster nodes, which clusckpt refers to as N1, N2 and so on. List the local node
last. If you omit this parameter, the nodes must be named N1, N2 and so on.

.EXAMPLE
clusckpt conform --suite quick --key-prefix Software\ClusckptTest --timeout 600 -- powershell.exe -NoProfile -NonInteractive -ExecutionPolicy Bypass -InputFormat None -File ClusterAdapter.ps1 -AllowedRoots Software\ClusckptTest -Nodes SQLNODE2,SQLNODE1

Without -InputFormat None, PowerShell may consume requests before the adapter reads them. Without
-NonInteractive, it may treat requests as input to its own prompts.
#>
#Requires -Version 5.1
#Requires -Modules FailoverClusters
[CmdletBinding()]
param(
    [Parameter(Mandatory)] [ValidatePattern('^[^\\]+\\[^\\]')] [string[]] $AllowedRoots,
    [ValidateRange(1, 3600)] [int] $PendingSeconds = 60,
    [ValidateRange(1, 3600)] [int] $CaptureSeconds = 60,
    [string[]] $Nodes = @(),
    [switch] $KeepState,
    [switch] $AllowNodeCrash,
    [switch] $AllowRoleFailover
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'
$WarningPreference = 'SilentlyContinue' # PowerShell writes warnings to standard output
# Without quorum the cmdlets fail, and cleanup still needs the names of the nodes.
$KnownNodes = @(try { Get-ClusterNode } catch { if ($Nodes) { ($Nodes -split ',') -ne '' } else { throw } })
# PowerShell 7 can load FailoverClusters through its Windows PowerShell compatibility layer.
if ($KnownNodes[0].PSObject.TypeNames -like 'Deserialized.*') {
    $quote = { "'" + ($args[0] -join ',' -replace '[''\u2018-\u201B]', '$0$0') + "'" }
    $options = foreach ($option in $PSBoundParameters.GetEnumerator()) {
        if ($option.Value -isnot [switch]) { "-$($option.Key) $(& $quote $option.Value)" }
        elseif ($option.Value) { "-$($option.Key)" }
    }
    # A thrown message would be wrapped and decorated, which breaks the command line.
    [Console]::Error.WriteLine('Use powershell.exe: this PowerShell cannot pipe cluster objects. ' +
        'Adapter command: powershell.exe -NoProfile -NonInteractive -ExecutionPolicy Bypass ' +
        "-InputFormat None -File $(& $quote $PSCommandPath) $options")
    exit 2
}
$KnownNodes = @($KnownNodes | ForEach-Object { "$_" })
# Cleanup finds test groups by this description, including those of earlier runs. Do not change it.
$OwnGroup = 'Created by the clusckpt adapter; it may be removed.'
$Sessions = @{}
$Displaced = @{} # original owners of the non-test groups that failed over
# Each node stores an undo journal, so cleanup still works after the adapter is killed.
$Journal = 'Software\ClusckptSaved'
# With -File, PowerShell passes a list as one string. Key names can also contain commas.
$AllowedRoots = $AllowedRoots -split ',\s*(?=(?:Software|System)\\)'
# Calls may use either view of a root, so both must be checked and cleaned up.
$AllowedRoots += @($AllowedRoots -match '^Software\\Wow6432Node\\.') -replace '^Software\\Wow6432Node', 'Software'
$RootsClaimed = $false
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

#region Remote registry access

# Runs on the node. This script's functions and preferences are not available there.
$RegistryWork = {
    param($Action, $Key, $View, $Name, $Value)
    $ErrorActionPreference = 'Stop'
    # -eq, -contains and @{} can treat different Unicode sequences as equal. The registry does not.
    $ordinal = [StringComparer]::OrdinalIgnoreCase
    if ($null -eq $global:ClusckptHandles) { $global:ClusckptHandles = [hashtable]::new($ordinal) }
    $views = @{ 'native' = 'Default'; '32' = 'Registry32'; '64' = 'Registry64' }
    $machine = [Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', $views[$View])
    switch ($Action) {
        'create' { $machine.CreateSubKey($Key).Close(); return 0 }
        'set' {
            $opened = $machine.CreateSubKey($Key)
            $content = $Value.Content
            if ($Value.Kind -eq 'MultiString') { $content = [string[]] $content } # deserialized as a list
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
            $found = @($opened.GetValueNames() | Where-Object { $ordinal.Equals($_, $Name) }).Count -gt 0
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
            $global:ClusckptHandles.Clear()
        }
        'copy' {
            $null = reg.exe copy "HKLM\$Key" "HKLM\$Name" /s /f "/reg:$View"
            if ($LASTEXITCODE -ne 0) { throw "cannot copy $Key to $Name" }
        }
        'names' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -ne $opened) { $opened.GetValueNames(); $opened.Close() }
        }
        'subkeys' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -ne $opened) { $opened.GetSubKeyNames(); $opened.Close() }
        }
        'read' {
            $opened = $machine.OpenSubKey($Key)
            if ($null -eq $opened) { return $false }
            $true
            $present = [Collections.Generic.HashSet[string]]::new([string[]] $opened.GetValueNames(), $ordinal)
            foreach ($item in $Name) {
                if (-not $present.Contains($item)) { continue }
                [pscustomobject] @{
                    Name = $item
                    Kind = "$($opened.GetValueKind($item))"
                    Content = $opened.GetValue($item, $null, 'DoNotExpandEnvironmentNames')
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
    Stop-Unsupported "the key $Key is outside AllowedRoots"
}

function ConvertTo-RegistryValue($Written) {
    if ($Written -is [string]) { return @{ Kind = 'String'; Content = $Written } }
    if ($Written -is [datetime]) { Stop-Unsupported 'PowerShell 7 parses this string as a date' }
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
            Stop-Unsupported 'RegistryKey cannot write this REG_MULTI_SZ byte for byte'
        }
        default { Stop-Unsupported "this adapter cannot write $($Written.type) values" }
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
        default { throw "this adapter cannot read $($Value.Kind) values" }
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

# Makes the request fail with "not supported" (-32602), so clusckpt skips the call.
function Stop-Unsupported([string] $Reason) {
    throw [NotSupportedException] $Reason
}

function Get-Field($Parameters, [string] $Name, $Default) {
    $field = $Parameters.PSObject.Properties[$Name]
    if ($null -eq $field) { $Default } else { $field.Value }
}

function Write-Key($Parameters, [string] $Action, $Name, $Value) {
    Assert-Allowed $Parameters.key
    Register-Roots
    $view = Get-Field $Parameters 'view' 'native'
    # The cast drops the remoting properties, which ConvertTo-Json would otherwise serialize.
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
        # A cmdlet returns a list of any size, which is equivalent to a large output buffer.
        $large = $field.Name -eq 'output_size' -and $field.Value -ge 4096
        if (-not $large -and 'call', 'resource', 'code', 'input' -notcontains $field.Name) {
            Stop-Unsupported "the cmdlets have no equivalent of $($field.Name)"
        }
    }
    $text = Get-Field $Parameters 'input' $null
    if (-not $text -and $Parameters.code -notmatch '_GET_') { Stop-Unsupported 'the cmdlets require an input' }
    switch ($Parameters.code) {
        'CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT' {
            Assert-Allowed $text # a restore overwrites the key
            Register-Roots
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
        default { Stop-Unsupported "no cmdlet sends the control code $($Parameters.code)" }
    }
    0
}

function Split-Container([string] $Text) {
    $parts = $Text.Split([char[]] '\', 3)
    if ($parts.Count -ne 3) { Stop-Unsupported 'the cmdlets require a type, a provider and a key' }
    $parts
}

# -CheckpointName may be a regular expression, so the checkpoint is selected here and piped. A key
# container is named by its provider, so it is removed only if no other has that provider.
function Remove-Checkpoint($Resource, [hashtable] $Kind, [string] $Name, [string] $Key) {
    $alike = @($Resource | Get-ClusterCheckpoint @Kind | Where-Object { $Name.Equals("$($_.Name)", 'OrdinalIgnoreCase') })
    $others = @($alike | Where-Object { $Key -ne '' -and -not $Key.Equals("$($_.Key)", 'OrdinalIgnoreCase') })
    if ($Name -eq '' -or $alike.Count -gt 1 -or $others.Count -gt 0) {
        Stop-Unsupported 'Remove-ClusterCheckpoint could remove another checkpoint'
    }
    if ($alike.Count -eq 1) { $null = $alike[0] | Remove-ClusterCheckpoint -Force; return }
    # Get the status for a missing checkpoint with a name that cannot match another.
    $null = $Resource | Remove-ClusterCheckpoint @Kind -CheckpointName ([guid]::NewGuid().ToString()) -Force
    Stop-Unsupported 'the cmdlet returns no status for a missing checkpoint'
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
        Stop-Unsupported 'cannot crash the node that the adapter runs on'
    }
    Assert-Crashable $Parameters.node
    Save-Node $Parameters.node
    # Disable the service first, or its recovery action would restart it immediately.
    Invoke-Command -Session (Get-NodeSession $Parameters.node) -ScriptBlock {
        Set-Service -Name ClusSvc -StartupType Disabled
        Stop-Process -Name clussvc -Force
    }
    # Resource states are stale until the other nodes detect the failure.
    Wait-While { @(Get-UpNode) -contains $Parameters.node }
    Wait-WhilePending
    $null
}

function Test-Quorum { try { [bool] (Get-ClusterNode) } catch { $false } }

# Returns whether the adapter had disabled the node's cluster service. Works without quorum.
function Enable-Node([string] $Node) {
    $type = Read-Value $Node $Journal 'ClusSvc'
    if (-not $type) { return $false }
    $null = Invoke-Command -Session (Get-NodeSession $Node) -ArgumentList $type, (Test-Quorum) -ScriptBlock {
        param($Type, $HasQuorum)
        Set-Service -Name ClusSvc -StartupType $Type
        if (-not $HasQuorum) { Start-Service -Name ClusSvc }
    }
    $true
}

function Invoke-NodeJoin($Parameters) {
    Assert-NodeAvailable $Parameters.node
    if (-not (Enable-Node $Parameters.node)) { return $null }
    # A node that crashes repeatedly is quarantined for hours.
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
#region Cluster helpers

# Matches the name literally, because cmdlets expand wildcards. Throws the API's not-found status.
function Get-Named($All, [string] $Name, [int] $Missing) {
    foreach ($item in $All) { if ($item.Name -eq $Name) { return $item } }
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

function Reset-Registry($Registry, [string[]] $Nodes) {
    foreach ($node in $Nodes) {
        Invoke-RegistryWork $node 'closeall' '' 'native'
        foreach ($root in $AllowedRoots) {
            foreach ($view in '64', '32') { $null = Invoke-RegistryWork $node 'deletetree' $root $view }
        }
    }
    foreach ($node in @($Registry.PSObject.Properties)) {
        foreach ($key in @($node.Value.PSObject.Properties)) {
            Assert-Allowed $key.Name
            $null = Invoke-RegistryWork $node.Name 'create' $key.Name 'native'
            foreach ($item in @($key.Value.PSObject.Properties)) {
                $value = ConvertTo-RegistryValue $item.Value
                $name = $item.Name.TrimEnd([char] 0) # see ConvertFrom-Line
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
        if ((Get-Field $checkpoint 'view' 'native') -ne 'native') { Stop-Unsupported 'the cmdlets cannot select a registry view' }
        Assert-Allowed $checkpoint.key
        try { $null = $made | Add-ClusterCheckpoint -RegistryCheckpoint $checkpoint.key } catch {
            # The add can fail if the key is missing, so this initial state is unsupported.
            Stop-Unsupported "the checkpoint $($checkpoint.key) cannot be set up: $_"
        }
    }
    if (@(Get-Field $Resource 'crypto_checkpoints' @()).Count -gt 0) {
        Stop-Unsupported 'this adapter cannot set up key containers'
    }
}

#endregion
#region Checks that come before any change

# clusckpt shows only the start of a message, so the cause and the remedy come first.

function Assert-NodeAvailable([string] $Node) {
    $state = "$((Get-Named (Get-ClusterNode) $Node 5042).State)" # ERROR_CLUSTER_NODE_NOT_FOUND
    if ($state -eq 'Up') { return }
    $crashed = try { Read-Value $Node $Journal 'ClusSvc' } catch { $null } # it may be switched off
    if (-not $crashed) {
        throw "$Node is $state. Start or resume it yourself: no journal shows that this adapter stopped it."
    }
}

function Assert-Crashable([string] $Node) {
    if (@(Get-UpNode) -notcontains $Node) { Stop-Unsupported "cannot crash $Node, which is not up. Start or resume it first." }
    if ((Get-StartType $Node) -eq 'Disabled') {
        Stop-Unsupported "cannot crash ${Node}: its cluster service is disabled. Enable it first."
    }
    $roles = @(Get-ForeignGroup $Node | ForEach-Object { $_.Name })
    if ($roles.Count -gt 0 -and -not $AllowRoleFailover) {
        Stop-Unsupported "pass -AllowRoleFailover to crash $Node, or move its other groups to ${env:COMPUTERNAME}: $($roles -join ', ')"
    }
}

function Assert-Testable {
    $names = @(Get-ClusterNode | ForEach-Object { $_.Name })
    foreach ($node in $names) { Assert-NodeAvailable $node }
    # The cluster would capture the deletion of a key that another resource checkpoints.
    foreach ($resource in Get-ForeignResource) {
        foreach ($checkpoint in @($resource | Get-ClusterCheckpoint -RegistryCheckpoint)) {
            foreach ($root in $AllowedRoots) {
                if ((Test-Under $checkpoint.Name $root) -or (Test-Under $root $checkpoint.Name)) {
                    throw "choose other AllowedRoots: the resource $resource checkpoints $($checkpoint.Name)"
                }
            }
        }
    }
    if ($RootsClaimed) { return }
    foreach ($node in $names) {
        foreach ($root in Get-SavedRoot) {
            if (Read-Value $node $Journal $root.Entry) { continue }
            if (Invoke-RegistryWork $node 'read' $root.Key $root.View @()) {
                throw "choose other AllowedRoots: $($root.Key) already exists on $node ($($root.View)-bit view), and each reset would delete it"
            }
        }
    }
}

function Assert-NamesUnused($Wanted, $Foreign, [string] $Kind) {
    $names = @($Wanted | ForEach-Object { $_.name })
    foreach ($item in @($Foreign | Where-Object { $names -contains $_.Name })) {
        throw "rename the $Kind $($item.Name): the test needs its name, and this adapter did not create it"
    }
}

function Get-ForeignGroup([string] $Node) {
    Get-ClusterGroup | Where-Object { $_.Description -ne $OwnGroup -and $Node -in '', "$($_.OwnerNode)" }
}

function Get-ForeignResource {
    $own = @(Get-ClusterGroup | Where-Object { $_.Description -eq $OwnGroup } | ForEach-Object { $_.Name })
    Get-ClusterResource | Where-Object { $own -notcontains "$($_.OwnerGroup)" }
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

# Records on every node that the roots belong to the adapter. A failover can copy them to any node.
function Register-Roots {
    if ($RootsClaimed) { return }
    Assert-Testable
    foreach ($node in Get-ClusterNode) {
        foreach ($root in Get-SavedRoot) {
            if (-not (Read-Value $node.Name $Journal $root.Entry)) { Write-Journal $node.Name $root.Entry 'absent' }
        }
    }
    $script:RootsClaimed = $true
}

function Restore-Registry([string] $Node) {
    Invoke-RegistryWork $Node 'closeall' '' 'native'
    foreach ($root in Get-SavedRoot) {
        $state = Read-Value $Node $Journal $root.Entry
        if (-not $state) { continue }
        $null = Invoke-RegistryWork $Node 'deletetree' $root.Key $root.View
        # The journal of an older adapter can hold a copy of a key that existed.
        if ($state -eq 'copied') { Invoke-RegistryWork $Node 'copy' $root.Copy $root.View $root.Key }
        $null = Invoke-RegistryWork $Node 'deletevalue' $Journal '64' $root.Entry
    }
    # A run with other AllowedRoots may have left entries.
    if (@(Invoke-RegistryWork $Node 'names' $Journal '64').Count -eq 0) {
        foreach ($view in '64', '32') { $null = Invoke-RegistryWork $Node 'deletetree' $Journal $view }
    }
}

function Get-StartType([string] $Node) {
    switch ("$(Read-Value $Node 'System\CurrentControlSet\Services\ClusSvc' 'Start')") {
        '3' { 'Manual' }
        '4' { 'Disabled' }
        default { 'Automatic' }
    }
}

function Save-Node([string] $Node) {
    Write-Journal $Node 'ClusSvc' (Get-StartType $Node)
    foreach ($group in Get-ForeignGroup $Node) {
        if (-not $Displaced.ContainsKey($group.Name)) { $Displaced[$group.Name] = $Node }
    }
}

# If one cleanup step fails, the others still run.
function Restore-Cluster {
    if ($KeepState) { return }
    $problems = @()
    foreach ($node in $KnownNodes) {
        try { $null = Enable-Node $node } catch { $problems += "the service of ${node}: $_" }
    }
    if (-not (Test-Quorum)) { Wait-While { -not (Test-Quorum) } }
    if (-not (Test-Quorum)) { throw "not restored: no quorum. Start the nodes, then run the adapter again. $problems" }
    $names = @(Get-ClusterNode | ForEach-Object { $_.Name })
    foreach ($node in $names) {
        try {
            if (Read-Value $node $Journal 'ClusSvc') { $null = Invoke-NodeJoin @{ node = $node } }
        } catch { $problems += "the node ${node}: $_" }
    }
    try {
        # Remove the groups first, because a test resource could overwrite the restored keys.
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
#region Protocol methods

$Calls = @(
    'RegCreateKeyEx', 'RegSetValueEx', 'RegDeleteValue', 'RegDeleteTree', 'RegOpenKeyEx',
    'RegCloseKey', 'ClusterResourceControl', 'CreateClusterResource', 'OnlineClusterResource',
    'OfflineClusterResource', 'FailClusterResource', 'DeleteClusterResource', 'MoveClusterGroup',
    'NodeJoin', 'CaptureDelayPasses'
)
if ($AllowNodeCrash) { $Calls += 'NodeCrash' }
$Observes = @('states', 'owners', 'registry', 'checkpoints', 'groups')

function Get-Capabilities {
    Assert-Testable
    $cluster = Get-Cluster
    [ordered] @{
        protocol = 'clusckpt-adapter/1'
        implementation = [ordered] @{
            name = 'Windows failover cluster'
            version = "$([Environment]::OSVersion.Version) ($($cluster.Name))"
        }
        calls = $Calls + 'list_subkeys'
        observes = $Observes
        nodes = @(Get-ClusterNode).Count
        platform = 'x64'
    }
}

function Reset-Cluster($Parameters) {
    $cluster = $Parameters.cluster
    if (Get-Field $Parameters 'containers' $null) {
        Stop-Unsupported 'this adapter cannot set up key containers'
    }
    if ((Get-Field $cluster 'platform' 'x64') -ne 'x64') {
        Stop-Unsupported 'this adapter cannot set up 32-bit Windows'
    }
    # The node lists must match, or a group could fail over to a node that clusckpt does not know.
    $names = @(Get-ClusterNode | ForEach-Object { $_.Name })
    if ("$($names | Sort-Object)" -ne "$($cluster.nodes | Sort-Object)") {
        Stop-Unsupported "the requested nodes differ from the cluster's nodes: $names"
    }
    Assert-NamesUnused $cluster.groups (Get-ForeignGroup) 'group'
    Assert-NamesUnused $cluster.resources (Get-ForeignResource) 'resource'
    if ($RootsClaimed) { Assert-Testable } else { Register-Roots }
    foreach ($node in $names) { $null = Invoke-NodeJoin @{ node = $node } }
    Remove-OwnGroups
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
    foreach ($item in Get-ClusterResource) { $resources[$item.Name] = $item }
    $groups = @{}
    foreach ($item in Get-ClusterGroup) { $groups[$item.Name] = $item }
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
    $tree = [hashtable]::new([StringComparer]::OrdinalIgnoreCase)
    foreach ($key in @($Keys.PSObject.Properties)) {
        $there, $found = Invoke-RegistryWork $Node 'read' $key.Name 'native' @($key.Value)
        $tree[$key.Name] = $null
        if (-not $there) { continue }
        $values = [hashtable]::new([StringComparer]::OrdinalIgnoreCase)
        foreach ($name in $key.Value) { $values[$name] = $null }
        foreach ($item in $found) { $values[$item.Name] = ConvertFrom-RegistryValue $item }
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
    for ($item = $Thrown; $null -ne $item; $item = $item.InnerException) {
        if ($item -is [ComponentModel.Win32Exception]) { return $item.NativeErrorCode }
    }
}

function Invoke-Method([string] $Method, $Parameters) {
    switch ($Method) {
        'initialize' { return Get-Capabilities }
        'reset' { $null = Reset-Cluster $Parameters; return $null }
        'observe' { return Get-Observation $Parameters }
        'list_subkeys' {
            # The comma keeps an array of one name, or of none, from being unrolled.
            return , [string[]] @(Invoke-RegistryWork $Parameters.node 'subkeys' $Parameters.key 'native')
        }
        'shutdown' { $null = Restore-Cluster; return $null }
    }
    if ($Calls -cnotcontains $Method) { throw [MissingMethodException] "unknown method $Method" }
    Invoke-Call $Method $Parameters
}

# Translates node names in a protocol message between N1, N2, ... and the real names.
function Rename-Node([string] $Line, [hashtable] $Names) {
    [regex]::Replace($Line, '(?<=")[\w-]+(?=")', {
        param($found)
        if ($Names.ContainsKey($found.Value)) { $Names[$found.Value] } else { $found.Value }
    })
}

# ConvertFrom-Json rejects empty property names, which denote a key's default value.
function ConvertFrom-Line([string] $Line) {
    $named = $Line -replace '(?<=[{,]\s*)""(?=\s*:)', '"\u0000"'
    ConvertFrom-Json -InputObject (Rename-Node $named $NamesHere)
}

function Write-Response($Id, [string] $Name, $Content) {
    $response = [ordered] @{ jsonrpc = '2.0'; id = $Id; $Name = $Content }
    $line = ConvertTo-Json -InputObject $response -Compress -Depth 32
    # A subkey can be named like a node. Requests have it inside a path, which is not translated.
    if ($method -ne 'list_subkeys') { $line = Rename-Node $line $NamesOfKit }
    $Output.WriteLine($line)
}

function Write-Fault($Id, [int] $Code, [string] $Message) {
    Write-Response $Id 'error' ([ordered] @{ code = $Code; message = $Message })
}

#endregion

# Use UTF-8 streams, because the console defaults to the system code page.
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
        # Use the full type name: any cmdlet output, even a number, matches [pscustomobject].
        if ($request -isnot [Management.Automation.PSCustomObject]) {
            Write-Fault $null -32600 'a request must be a JSON object'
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
