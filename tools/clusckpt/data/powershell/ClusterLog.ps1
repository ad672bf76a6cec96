<#
.SYNOPSIS
Logs what a clustered application writes to the registry, for clusckpt check.

.DESCRIPTION
Dot-source this file in Windows PowerShell 5.1 or PowerShell 7. It is no module, because a module
cannot set the error preference of its caller, and would log a failed write as a success.

.PARAMETER TraceNode
The name of this node.

.PARAMETER TraceLog
The log. Each process that runs at the same time needs its own.

.PARAMETER TraceGroups
The checkpointed keys of each resource, as @{ GROUP = @{ RESOURCE = KEY, ... } }.

.PARAMETER TraceRun
Only for Invoke-TracedResource.

.EXAMPLE
. .\ClusterLog.ps1 -Node N1 -Log N1.jsonl -Groups @{ FAX = @{ Fax = 'Software\Litware' } }
#>
param(
    # The variables stay in the caller's scope, so only their aliases are short.
    [Parameter(Mandatory)] [Alias('Node')] [string] $TraceNode,
    [Parameter(Mandatory)] [Alias('Log')] [string] $TraceLog,
    [Parameter(Mandatory)] [Alias('Groups')] [Collections.IDictionary] $TraceGroups,
    [Parameter(DontShow)] [hashtable] $TraceRun
)

if ($TraceRun) {
    & $TraceRun.Block
    $TraceRun.HasReturned = $true
    return
}

function Resolve-TracePath([string] $Path) {
    [IO.Path]::Combine((Get-Location -PSProvider FileSystem).ProviderPath, $Path)
}

if (@($TraceGroups.get_Values()).Where({ $_ -isnot [Collections.IDictionary] }).Count) {
    throw '-Groups must have the form @{ GROUP = @{ RESOURCE = KEY } }.'
}
$TraceScript = $PSCommandPath
$TraceLog = Resolve-TracePath $TraceLog

# Describes the cluster and the present contents of its keys, in a new file. Call this once, before
# the first start, on the node that owns the groups. The last two parameters are in seconds.
function Write-TraceHeader(
    [Parameter(Mandatory)] [string] $Path,
    [Parameter(Mandatory)] [string[]] $Nodes,
    [Parameter(Mandatory)] [double] $CaptureDelay,
    [Parameter(Mandatory)] [double] $Skew
) {
    $ErrorActionPreference = 'Stop'
    if ($TraceNode -notin $Nodes) { throw "The nodes ($Nodes) do not include this node, $TraceNode." }
    $groups = foreach ($group in $TraceGroups.get_Keys()) { @{ name = $group; owner = $TraceNode } }
    $resources = foreach ($group in $TraceGroups.get_Keys()) {
        foreach ($name in $TraceGroups[$group].get_Keys()) {
            $roots = foreach ($root in Get-TraceRoot $name) { @{ key = "$root" } }
            @{ name = $name; group = $group; registry_checkpoints = @($roots) }
        }
    }
    $keys = @{}
    foreach ($resource in $resources) {
        foreach ($key in (Read-TraceKey $resource.name).GetEnumerator()) {
            if ($null -ne $key.Value) { $keys[$key.Key] = $key.Value }
        }
    }
    Write-TraceFile (Resolve-TracePath $Path) CreateNew ([ordered]@{
        format = 'clusckpt-trace/1'
        capture_delay = $CaptureDelay
        skew = $Skew
        cluster = [ordered]@{
            format = 'clusckpt-cluster/1'
            nodes = [string[]] $Nodes.Clone()
            groups = @($groups)
            resources = @($resources)
        }
        registry = @{ $TraceNode = $keys }
    })
}

# Logs Started with the keys of a resource, and Stopped if the block ends in order: by reaching its
# end, by `return` or by `exit 0`. Otherwise the application counts as having died. Only one process
# of a resource may use this block.
function Invoke-TracedResource([string] $TraceResource, [scriptblock] $TraceBlock) {
    if (-not $TraceBlock) { throw 'Invoke-TracedResource needs a block. Put its { on the same line.' }
    Write-TraceRead $TraceResource Started
    # No catch or finally sees the status of `exit`. But `exit` leaves only the innermost script
    # file, so the block runs in this one. Dot-sourcing keeps the meaning of $script: in the block.
    $traceOwnRun = @{ Block = $TraceBlock; HasReturned = $false }
    . $TraceScript $TraceNode $TraceLog $TraceGroups $traceOwnRun
    $traceHasExitedWithZero = $?
    $traceExitStatus = 0
    if (-not ($traceOwnRun.HasReturned -or $traceHasExitedWithZero)) {
        # An error ends the block too, and leaves the status of an earlier command.
        $traceExitStatus = Get-Variable LASTEXITCODE -Scope Global -ValueOnly -ErrorAction Ignore
        if (-not $traceExitStatus) { $traceExitStatus = 1 }
    }
    if ($traceExitStatus -eq 0) { Write-Trace Stopped @{ resource = $TraceResource } }
    if (-not $traceOwnRun.HasReturned) { exit $traceExitStatus }
}

# Logs the contents of a resource's keys. Nothing may write to them meanwhile.
function Write-TraceRead([string] $Resource, [string] $Call = 'Observe') {
    $fields = @{ at = Get-Date }
    $keys = Read-TraceKey $Resource
    if ($keys.get_Count()) { $fields.observed = @{ registry = @{ $TraceNode = $keys }; whole_tree = $true } }
    if ($Call -eq 'Started') { $fields.resource = $Resource }
    $fields.done = Get-Date
    Write-Trace $Call $fields
}

# Logs any line, such as Died or NodeCrash. By default, `at` is now.
function Write-Trace([string] $Call, [hashtable] $Fields = @{}, [hashtable] $First = @{}) {
    $own = if ($Call -match '^(Reg|Crypt|Started|Stopped)') { 'node' } else { 'clock' }
    $line = [ordered]@{} + $First + [ordered]@{ at = [DateTime]::UtcNow; call = $Call; $own = $TraceNode }
    foreach ($field in $Fields.GetEnumerator()) {
        # Windows PowerShell can write a string or a list as an object, so both are converted.
        $line[$field.Key] = $field.Value
        if ($field.Value -is [string]) { $line[$field.Key] = "$($field.Value)" }
    }
    foreach ($time in 'at', 'done') {
        if ($line[$time] -is [DateTime]) { $line[$time] = $line[$time].ToUniversalTime().ToString('o') }
    }
    if ($line['value'] -is [bool]) { $line['value'] = [int] $line['value'] }
    elseif ($line['value'] -is [byte[]]) { $line['value'] = ConvertTo-TraceValue $line['value'] Binary }
    elseif ($line['value'] -is [array] -and -not $line['value'].Where({ $_ -isnot [string] })) {
        $line['value'] = ConvertTo-TraceValue $line['value'] MultiString
    }
    Write-TraceFile $TraceLog Append $line
}

function Write-TraceFile([string] $Path, [IO.FileMode] $Mode, $Line) {
    # Without -Depth, ConvertTo-Json drops the values of a key.
    $bytes = [Text.Encoding]::UTF8.GetBytes(($Line | ConvertTo-Json -Depth 10 -Compress) + "`n")
    $file = [IO.File]::Open($Path, $Mode, 'Write', 'Read')
    try { $file.Write($bytes, 0, $bytes.Length); $file.Flush($true) } finally { $file.Dispose() }
}

# Logs one line before a write or a request, and one with its status after it. If a request fails,
# its group is polled. The script block sees these variables, so their names must not hide yours.
function Invoke-Traced([string] $TraceCall, [hashtable] $TraceFields, [scriptblock] $TraceBlock) {
    $traceId, $traceStatus = [guid]::NewGuid().ToString(), 'unknown'
    Write-Trace $TraceCall $TraceFields @{ begin = $traceId }
    $tracePreference, $traceError = $global:ErrorActionPreference, ($global:Error | Select-Object -First 1)
    try {
        # A failure must not be logged as a success. A module sees only the global preference.
        $ErrorActionPreference = $global:ErrorActionPreference = 'Stop'
        $global:LASTEXITCODE = 0
        & $TraceBlock
        $traceIsClean = [object]::ReferenceEquals($traceError, ($global:Error | Select-Object -First 1))
        if ($traceIsClean -and $global:LASTEXITCODE -eq 0) { $traceStatus = 0 }
    }
    catch { $traceStatus = Get-TraceStatus $_.Exception $TraceCall; throw }
    finally {
        $global:ErrorActionPreference = $tracePreference
        Write-Trace $TraceCall ($TraceFields + @{ returned = $traceStatus }) @{ end = $traceId }
        foreach ($traceGroup in $TraceGroups.get_Keys()) {
            $traceIsNamed = $TraceFields['group'] -eq $traceGroup -or $TraceFields['resource'] -in $TraceGroups[$traceGroup].get_Keys()
            if ($traceIsNamed -and $traceStatus -ne 0) { try { Write-TracePoll $traceGroup } catch { } }
        }
    }
}

function Get-TraceStatus($Exception, [string] $Call) {
    $status = 'unknown'
    for ($e = $Exception; $e; $e = $e.InnerException) {
        if ($e -is [ComponentModel.Win32Exception]) { $status = $e.NativeErrorCode }
        elseif ($e -is [Security.SecurityException]) { $status = 5 }
        elseif ($e -is [ArgumentException] -or $e -is [Management.Automation.ItemNotFoundException]) {
            if ($Call -like 'Reg*') { $status = 2 }  # The value or the key does not exist.
        }
        elseif ($e.HResult -shr 16 -eq -32761) { $status = $e.HResult -band 0xFFFF }  # 0x8007xxxx
    }
    if ($status -eq 0) { 'unknown' } else { $status }
}

# Logs the state of each resource of a group, and its owner.
function Write-TracePoll([string] $Group) {
    foreach ($name in $TraceGroups[$Group].get_Keys()) {
        $began, $resource = (Get-Date), (Get-ClusterResource $name -ErrorAction Stop)
        $seen = @{ states = @{ $name = "$($resource.State)" }; owners = @{ $Group = "$($resource.OwnerNode)" } }
        Write-Trace Observe @{ at = $began; observed = $seen; done = Get-Date }
    }
}

# Returns a value as a log has it, given its data and its type.
function ConvertTo-TraceValue($Data, [Microsoft.Win32.RegistryValueKind] $Kind) {
    switch ($Kind) {
        String { return "$Data" }
        DWord { return [long] $Data }
        QWord { $Data = [BitConverter]::GetBytes([long] $Data) }
        ExpandString { $Data = [Text.Encoding]::Unicode.GetBytes("$Data`0") }
        MultiString { $Data = [Text.Encoding]::Unicode.GetBytes((@($Data) + '' -join "`0") + "`0") }
    }
    @{ type = "$([Math]::Max(0, [int] $Kind))"; hex = [BitConverter]::ToString([byte[]] $Data) -replace '-' }
}

function Add-TraceKey([hashtable] $Keys, [string] $Path, $Item) {
    try {
        $Keys[$Path] = @{}
        foreach ($name in $Item.GetValueNames()) {
            $data = $Item.GetValue($name, $null, 'DoNotExpandEnvironmentNames')
            $Keys[$Path][$name] = ConvertTo-TraceValue $data $Item.GetValueKind($name)
        }
        foreach ($name in $Item.GetSubKeyNames()) { Add-TraceKey $Keys "$Path\$name" $Item.OpenSubKey($name) }
    }
    finally { $Item.Close() }  # An open key can block a restore.
}

function Read-TraceKey([string] $Resource) {
    $ErrorActionPreference = 'Stop'
    $keys = @{}
    foreach ($root in Get-TraceRoot $Resource) {
        if (Test-Path -LiteralPath "HKLM:\$root") { Add-TraceKey $keys $root (Get-Item -LiteralPath "HKLM:\$root") }
        else { $keys["$root"] = $null }
    }
    $keys
}

function Get-TraceRoot([string] $Resource) {
    foreach ($resources in $TraceGroups.get_Values()) {
        if ($resources.Contains($Resource)) {
            return @($resources[$Resource]) -ne $null -replace '^(HKLM:?|HKEY_LOCAL_MACHINE)\\'
        }
    }
    throw "Unknown resource $Resource. Add it to -Groups."
}
