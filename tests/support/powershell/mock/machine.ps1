# What a script uses beside the cluster: registry, reg.exe, remoting, services, questions, waiting.
# Elsewhere than in HKEY_LOCAL_MACHINE, the cmdlets about paths do what they always do.

# Stands in for Microsoft.Win32.RegistryKey, which is on Windows only.
class StandInKey {
    [hashtable] $Tree
    [string] $Path = ''
    [string] $View

    static [StandInKey] OpenBaseKey([string] $Hive, [string] $View) {
        if ($Hive -ne 'LocalMachine') { throw "there is no $Hive" }
        return [StandInKey] @{ Tree = $global:StandIn.Registry[$global:StandIn.Here]; View = $View }
    }
    hidden [string] Below([string] $Name) {
        if ($this.Path -ne '') { return "$($this.Path)\$Name" }
        return Get-StandInKeyIn $Name $this.View
    }
    [StandInKey] OpenSubKey([string] $Name) {
        $below = $this.Below($Name)
        if (@(Get-StandInKeysUnder $this.Tree $below).Count -eq 0) { return $null }
        return [StandInKey] @{ Tree = $this.Tree; Path = $below }
    }
    [StandInKey] OpenSubKey([string] $Name, [bool] $Writable) { return $this.OpenSubKey($Name) }
    [StandInKey] CreateSubKey([string] $Name) {
        $below = $this.Below($Name)
        if (-not $this.Tree.ContainsKey($below)) { $this.Tree[$below] = @{} }
        return [StandInKey] @{ Tree = $this.Tree; Path = $below }
    }
    [void] DeleteSubKeyTree([string] $Name) {
        $below = $this.Below($Name)
        Remove-StandInKeyTree $this.Tree $below
        # A key without values is implied by its subkeys, and must outlive the last of them.
        $parent = $below -replace '\\[^\\]*$'
        if ($parent -ne $below -and @(Get-StandInKeysUnder $this.Tree $parent).Count -eq 0) {
            $this.Tree[$parent] = @{}
        }
    }
    hidden [hashtable] Values() {
        if ($this.Tree.ContainsKey($this.Path)) { return $this.Tree[$this.Path] }
        return @{}
    }
    [string[]] GetValueNames() { return [string[]] @($this.Values().Keys) }
    [string[]] GetSubKeyNames() {
        $start = $this.Path.Length + 1
        $below = @(Get-StandInKeysUnder $this.Tree $this.Path | Where-Object { $_.Length -gt $start })
        return [string[]] @($below | ForEach-Object { $_.Substring($start).Split('\')[0] } | Select-Object -Unique)
    }
    [string] GetValueKind([string] $Name) { return $this.Values()[$Name].Kind }
    [object] GetValue([string] $Name, [object] $Default, [string] $Options) {
        return $this.Values()[$Name].Content
    }
    [void] SetValue([string] $Name, [object] $Content, [string] $Kind) {
        $types = @{ String = [string]; ExpandString = [string]; DWord = [int]; QWord = [long]
            MultiString = [string[]]; Binary = [byte[]]; None = [byte[]] }
        if ($Content -isnot $types[$Kind]) { throw "a $Kind is not a $($Content.GetType())" }
        $this.Tree[$this.Path][$Name] = @{ Kind = $Kind; Content = $Content }
    }
    [void] DeleteValue([string] $Name) { $this.Tree[$this.Path].Remove($Name) }
    [void] Close() { }
}
$global:StandInKey = [StandInKey]

#region HKLM:

function Get-StandInHiveKey([string] $Path) {
    if ($Path -match '^(?:.*Registry::)?(?:HKLM:|HKEY_LOCAL_MACHINE|HKLM)\\(?<key>.+?)\\?$') {
        $Matches['key']
    }
}

function Test-Path {
    [CmdletBinding()]
    param([Parameter(Position = 0)] [string[]] $Path, [string[]] $LiteralPath, [string] $PathType)
    $key = Get-StandInHiveKey "$Path$LiteralPath"
    if ($null -eq $key) { return Microsoft.PowerShell.Management\Test-Path @PSBoundParameters }
    @(Get-StandInKeysUnder (Get-StandInTree) $key).Count -gt 0
}

# A key that is there takes the copy in, as a key below it.
function Copy-Item {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [string[]] $Path, [string[]] $LiteralPath,
        [Parameter(Position = 1)] [string] $Destination, [switch] $Recurse, [switch] $Force
    )
    $key = Get-StandInHiveKey "$Path$LiteralPath"
    if ($null -eq $key) { return Microsoft.PowerShell.Management\Copy-Item @PSBoundParameters }
    $tree = Get-StandInTree
    if (@(Get-StandInKeysUnder $tree $key).Count -eq 0) { throw "there is no key $key" }
    $new = Get-StandInHiveKey $Destination
    if (@(Get-StandInKeysUnder $tree $new).Count -gt 0) { $new = "$new\$($key.Split('\')[-1])" }
    if ($Recurse) { return Copy-StandInKeyTree $tree $key $tree $new }
    $tree[$new] = @{}
    if ($tree.ContainsKey($key)) { $tree[$new] = $tree[$key].Clone() }
}

# With -Force a key that is there is made anew: what was in it is gone.
function New-Item {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [string] $Path, [string] $ItemType, [object] $Value, [switch] $Force
    )
    $key = Get-StandInHiveKey $Path
    if ($null -eq $key) { return Microsoft.PowerShell.Management\New-Item @PSBoundParameters }
    $tree = Get-StandInTree
    $there = @(Get-StandInKeysUnder $tree $key).Count -gt 0
    if ($there -and -not $Force) { throw "$key is there already" }
    Remove-StandInKeyTree $tree $key
    $tree[$key] = @{}
}

function Remove-Item {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [string[]] $Path, [string[]] $LiteralPath,
        [switch] $Recurse, [switch] $Force
    )
    $key = Get-StandInHiveKey "$Path$LiteralPath"
    if ($null -eq $key) { return Microsoft.PowerShell.Management\Remove-Item @PSBoundParameters }
    $gone = @(Get-StandInKeysUnder (Get-StandInTree) $key)
    if ($gone.Count -eq 0) { throw "there is no key $key" }
    if ($gone.Count -gt 1 -and -not $Recurse) { $null = Read-Host "Remove what is below $key" }
    Remove-StandInKeyTree (Get-StandInTree) $key
}

#endregion
#region reg.exe: keys are given as HKLM\..., and /reg:32 means the 32-bit view

function reg { reg.exe @args }

function reg.exe {
    $given = @($args | ForEach-Object { "$_" })
    $view = "$($given -match '^/reg:')"
    $options = @($given -match '^/[a-z]+$')
    $global:LASTEXITCODE = 0
    try {
        Invoke-StandInHook "reg $($given[0])"
        switch ($given[0]) {
            'add' { Add-StandInRegValue (Get-StandInRegKey $given[1] $view) $given $options }
            'copy' {
                $new = Get-StandInRegKey $given[2] $view
                Copy-StandInRegKey (Get-StandInRegKey $given[1] $view) $new $options
            }
            'delete' { Remove-StandInRegKey (Get-StandInRegKey $given[1] $view) $given $options }
            'export' { Export-StandInRegFile (Get-StandInRegKey $given[1] $view) $given[1] $given[2] $options }
            'import' { Import-StandInRegFile $given[1] $view }
            'query' { Get-StandInRegText (Get-StandInRegKey $given[1] $view) $given[1] }
            default { throw "the stand-in has no reg $_" }
        }
    } catch {
        [Console]::Error.WriteLine("ERROR: $_")
        $global:LASTEXITCODE = 1
    }
}

function Get-StandInRegKey([string] $Path, [string] $View) {
    Get-StandInKeyIn (Get-StandInHiveKey $Path) $View
}

function Get-StandInRegOption($Given, [string] $Option) {
    $at = [array]::IndexOf([string[]] $Given, $Option)
    if ($at -ge 0) { $Given[$at + 1] }
}

function Add-StandInRegValue([string] $Key, $Given, $Options) {
    $tree = Get-StandInTree
    if (-not $tree.ContainsKey($Key)) { $tree[$Key] = @{} }
    if ($Options -notcontains '/v' -and $Options -notcontains '/ve') { return }
    $name = "$(Get-StandInRegOption $Given '/v')"
    if ($tree[$Key].ContainsKey($name) -and $Options -notcontains '/f') {
        $null = Read-Host "Overwrite $name"
    }
    $data = Get-StandInRegOption $Given '/d'
    switch ("$(Get-StandInRegOption $Given '/t')") {
        'REG_DWORD' {
            $bits = [BitConverter]::ToInt32([BitConverter]::GetBytes([uint32] $data), 0)
            $tree[$Key][$name] = @{ Kind = 'DWord'; Content = $bits }
        }
        { $_ -in '', 'REG_SZ' } { $tree[$Key][$name] = @{ Kind = 'String'; Content = "$data" } }
        default { throw "the stand-in adds no $_" }
    }
}

function Copy-StandInRegKey([string] $Key, [string] $New, $Options) {
    $tree = Get-StandInTree
    if (@(Get-StandInKeysUnder $tree $Key).Count -eq 0) { throw "there is no key $Key" }
    if ($Options -notcontains '/s') { throw 'the stand-in copies a key with all that is below it' }
    if ($Options -notcontains '/f' -and @(Get-StandInKeysUnder $tree $New).Count -gt 0) {
        $null = Read-Host "Overwrite what is in $New"
    }
    Copy-StandInKeyTree $tree $Key $tree $New
}

function Remove-StandInRegKey([string] $Key, $Given, $Options) {
    $tree = Get-StandInTree
    if (@(Get-StandInKeysUnder $tree $Key).Count -eq 0) { throw "there is no key $Key" }
    if ($Options -notcontains '/f') { $null = Read-Host "Delete $Key" }
    if ($Options -contains '/v' -or $Options -contains '/ve') {
        $name = "$(Get-StandInRegOption $Given '/v')"
        if (-not $tree[$Key].ContainsKey($name)) { throw "there is no value '$name' in $Key" }
        $tree[$Key].Remove($name)
    } elseif ($Options -contains '/va') {
        $tree[$Key].Clear()
    } else {
        Remove-StandInKeyTree $tree $Key
    }
}

function Get-StandInRegQuoted([string] $Text) {
    '"' + $Text.Replace('\', '\\').Replace('"', '\"') + '"'
}

# The text of a .reg file, with texts and numbers only.
function Get-StandInRegText([string] $Key, [string] $Told) {
    $tree = Get-StandInTree
    $found = @(Get-StandInKeysUnder $tree $Key | Sort-Object)
    if ($found.Count -eq 0) { throw "there is no key $Key" }
    $top = "HKEY_LOCAL_MACHINE\$(Get-StandInHiveKey $Told)"
    foreach ($one in $found) {
        "[$top$($one.Substring($Key.Length))]"
        foreach ($name in @($tree[$one].Keys | Sort-Object)) {
            $value = $tree[$one][$name]
            $written = if ($name -eq '') { '@' } else { Get-StandInRegQuoted $name }
            switch ($value.Kind) {
                'DWord' { $written + '=dword:' + $value.Content.ToString('x8') }
                'String' { $written + '=' + (Get-StandInRegQuoted $value.Content) }
                default { throw "the stand-in writes no $_" }
            }
        }
        ''
    }
}

function Export-StandInRegFile([string] $Key, [string] $Told, [string] $File, $Options) {
    $text = @(Get-StandInRegText $Key $Told)
    if ((Test-Path -LiteralPath $File) -and $Options -notcontains '/y') {
        $null = Read-Host "Overwrite $File"
    }
    $lines = @('Windows Registry Editor Version 5.00', '') + $text
    [IO.File]::WriteAllLines($File, [string[]] $lines, [Text.Encoding]::Unicode)
}

function Import-StandInRegFile([string] $File, [string] $View) {
    $tree = Get-StandInTree
    $key = ''
    foreach ($line in [IO.File]::ReadAllLines($File)) {
        if ($line -match '^\[(?<key>HKEY_LOCAL_MACHINE\\.+)\]$') {
            $key = Get-StandInRegKey $Matches['key'] $View
            if (-not $tree.ContainsKey($key)) { $tree[$key] = @{} }
        } elseif ($line -match '^(?:@|"(?<name>(?:[^"\\]|\\.)*)")=(?:dword:(?<number>.+)|"(?<text>.*)")$') {
            $found = $Matches
            $name = "$($found['name'])" -replace '\\(.)', '$1'
            $tree[$key][$name] = if ($found['number']) {
                @{ Kind = 'DWord'; Content = [Convert]::ToInt32($found['number'], 16) }
            } else {
                @{ Kind = 'String'; Content = "$($found['text'])" -replace '\\(.)', '$1' }
            }
        }
    }
}

#endregion
#region Other computers, services, questions and time

function New-PSSession {
    param([string] $ComputerName)
    [pscustomobject] @{ ComputerName = $ComputerName; State = 'Opened' }
}

function Remove-PSSession { param($Session) }

# Arguments and answers are written and read again on their way, and answers say where they are from.
function Invoke-Command {
    [CmdletBinding()]
    param(
        $Session, [string[]] $ComputerName,
        [Parameter(Position = 0)] [scriptblock] $ScriptBlock, [object[]] $ArgumentList = @()
    )
    Set-StrictMode -Off
    if (-not $Session -and -not $ComputerName) { return & $ScriptBlock @ArgumentList }
    $nodes = if ($Session) { $Session | ForEach-Object ComputerName } else { $ComputerName }
    $block = [scriptblock]::Create("$ScriptBlock".Replace('$using:', '$'))
    $here = $global:StandIn.Here
    foreach ($node in $nodes) {
        if (-not $global:StandIn.Registry.ContainsKey($node)) { throw "there is no computer $node" }
        $sent = [object[]] @(foreach ($one in $ArgumentList) { , (Send-StandInValue $one) })
        try {
            $global:StandIn.Here = $node
            $answers = @(& { $ErrorActionPreference = 'Continue'; & $block @sent })
        } finally {
            $global:StandIn.Here = $here
        }
        foreach ($answer in $answers) {
            if ($null -eq $answer) { $null; continue }
            $came = Send-StandInValue $answer
            $from = @{ PSComputerName = $node; RunspaceId = [guid]::NewGuid(); PSShowComputerName = $true }
            Add-Member -InputObject $came -NotePropertyMembers $from -Force -PassThru
        }
    }
}

function Send-StandInValue($Value) {
    if ($null -eq $Value) { return $null }
    $written = [Management.Automation.PSSerializer]::Serialize($Value, 8)
    , [Management.Automation.PSSerializer]::Deserialize($written)
}

# The start type is recorded if the test gave the service a registry key.
function Set-Service {
    param([string] $Name, [string] $StartupType)
    $key = (Get-StandInTree)["System\CurrentControlSet\Services\$Name"]
    $start = @{ Automatic = 2; Manual = 3; Disabled = 4 }[$StartupType]
    if ($null -ne $key) { $key['Start'] = @{ Kind = 'DWord'; Content = $start } }
}

function Start-Service {
    param([string] $Name)
    $key = (Get-StandInTree)["System\CurrentControlSet\Services\$Name"]
    if ($null -ne $key -and $key['Start'].Content -eq 4) { throw "$Name is disabled" }
    (Get-StandInOnly $global:StandIn.Nodes $global:StandIn.Here).State = 'Up'
}

function Stop-Process {
    param([string] $Name, [switch] $Force)
    if ($Name -ne 'clussvc') { throw "the stand-in has no process $Name" }
    Stop-StandInNode (Get-StandInOnly $global:StandIn.Nodes $global:StandIn.Here)
    Update-StandInCluster
}

# The watcher captures the keys of online resources while a script waits.
function Start-Sleep {
    param([int] $Seconds, [int] $Milliseconds)
    foreach ($resource in @($global:StandIn.Resources | Where-Object { $_.State -eq 'Online' })) {
        foreach ($one in $resource.StandInCheckpoints) { Save-StandInCheckpoint $resource $one }
    }
}

function Read-Host {
    param([string] $Prompt)
    $global:StandIn.Asked += $Prompt
    Invoke-StandInHook 'Read-Host'
    if ($global:StandIn.Answers.Count -eq 0) { throw "nobody answers: $Prompt" }
    $global:StandIn.Answers[0]
    $global:StandIn.Answers = @($global:StandIn.Answers | Select-Object -Skip 1)
}

#endregion
