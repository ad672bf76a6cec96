<#
.SYNOPSIS
Exports the design of a failover cluster to one file, for use with: clusckpt review FILE

.DESCRIPTION
NOT RUN BY THE AUTHORS ON A CLUSTER: this script is based on the documentation of the
FailoverClusters module, for Windows PowerShell 5.1 and later. Read it before you run it.

The script does not change the cluster. It collects the names of nodes, groups and resources, their
current and possible owners, their dependencies, and the names of checkpointed registry keys and key
containers. It never reads a key container, and reads registry keys only with -CompareRegistry. It
writes one file, which must not already exist.

Run it on a node, or on a computer with the failover cluster tools, as a user with read access
to the cluster. If the execution policy blocks scripts, use the powershell.exe example below.

Get-ClusterCheckpoint does not show whether a key is in the 32-bit or in the 64-bit view of the
registry. The review reports where the view matters.

.PARAMETER Path
The file to write, in UTF-8.

.PARAMETER Cluster
The name of the cluster; the default is the cluster that this computer belongs to.

.PARAMETER CompareRegistry
Also read the checkpointed keys and the keys of SQL Server on every node, so that the review can
show what the next failover changes. Keys under SOFTWARE are read in both registry views. This needs
PowerShell remoting. The file gets the names of keys and values, and an HMAC-SHA256 of each value
instead of its contents. The HMAC key is random and is never saved, so a hash cannot be used to
guess a value. A node that cannot be read is recorded as unknown.

.PARAMETER RequiredKey
Additional keys under HKEY_LOCAL_MACHINE for -CompareRegistry: the required_keys of your design.

.EXAMPLE
.\Export-ClusterDesign.ps1 -Path design.json -CompareRegistry -RequiredKey 'SOFTWARE\Acme'

.EXAMPLE
powershell.exe -NoProfile -ExecutionPolicy Bypass -File Export-ClusterDesign.ps1 -Path design.json

.EXAMPLE
.\Export-ClusterDesign.ps1 -Cluster SQLCLUSTER -Path sqlcluster.json
#>
#Requires -Version 5.1
#Requires -Modules FailoverClusters
[CmdletBinding()]
param(
    [Parameter(Mandatory)] [string] $Path,
    [string] $Cluster = '.',
    [switch] $CompareRegistry,
    [string[]] $RequiredKey = @()
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

# "$_" converts a node, group or resource object to its name.
function Get-OwnerName($Owned) {
    $Owned | Get-ClusterOwnerNode | ForEach-Object { $_.OwnerNodes } | ForEach-Object { "$_" }
}

function Get-Literal([string] $Text) { "'" + ($Text -replace '[''\u2018-\u201B]', '$0$0') + "'" }

# Runs on each node. Only names and hashes leave it.
$hashRegistry = {
    param([string[]] $Roots, [string] $Secret)
    $ErrorActionPreference = 'Stop'
    $hmac = [Security.Cryptography.HMACSHA256]::new([Convert]::FromBase64String($Secret))
    $machine = [Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', 'Registry64')
    $pending = [Collections.Generic.Queue[string]]::new($Roots)
    $visited = @{}
    while ($pending.Count -gt 0) {
        $name = $pending.Dequeue()
        if ($visited.ContainsKey($name)) { continue }
        $visited[$name] = $true
        $key = $null
        try {
            $key = $machine.OpenSubKey($name)
            if ($null -eq $key) { continue }
            [pscustomobject] @{ Row = 'Key'; Key = $name }
            foreach ($value in $key.GetValueNames()) {
                $kind = "$($key.GetValueKind($value))"
                $content = $key.GetValue($value, $null, 'DoNotExpandEnvironmentNames')
                if ($null -eq $content) { throw "cannot read a value of kind $kind" }
                # The path is hashed too, so that equal secrets in two places look different.
                $text = "$name`0$value".ToUpperInvariant() + "`0$kind`0" + ($content -join "`0")
                $bytes = $hmac.ComputeHash([Text.Encoding]::Unicode.GetBytes($text))
                $hash = [BitConverter]::ToString($bytes, 0, 16).Replace('-', '')
                [pscustomobject] @{ Row = 'Value'; Key = $name; Name = $value; Kind = $kind; Hash = $hash }
            }
            foreach ($subkey in $key.GetSubKeyNames()) { $pending.Enqueue("$name\$subkey") }
        } catch {
            [pscustomobject] @{ Row = 'Unreadable'; Key = $name }
        } finally {
            if ($null -ne $key) { $key.Close() }
        }
    }
    $machine.Close()
    $hmac.Dispose()
}

function Get-RegistryHash([string] $Node, [string[]] $Roots, [string] $Secret) {
    $failure = ''
    try {
        if ($Node -eq $env:COMPUTERNAME) {
            $rows = @(& $hashRegistry $Roots $Secret)
        } else {
            $remote = @{ ComputerName = $Node; ScriptBlock = $hashRegistry; ErrorAction = 'Stop' }
            $rows = @(Invoke-Command @remote -ArgumentList $Roots, $Secret)
        }
    } catch {
        $rows = @()
        $failure = "$_"
        Write-Warning "$Node could not be read, and the review will report it as unknown: $failure"
    }
    [ordered] @{
        Node = $Node
        Error = $failure
        Roots = @($Roots | ForEach-Object { "$_" })
        Keys = @($rows | Where-Object { $_.Row -eq 'Key' } | ForEach-Object { "$($_.Key)" })
        Values = @($rows | Where-Object { $_.Row -eq 'Value' } | ForEach-Object {
            [ordered] @{ Key = "$($_.Key)"; Name = "$($_.Name)"; Kind = "$($_.Kind)"; Hash = "$($_.Hash)" }
        })
        Unreadable = @($rows | Where-Object { $_.Row -eq 'Unreadable' } | ForEach-Object { "$($_.Key)" })
    }
}

if ($RequiredKey.Count -gt 0 -and -not $CompareRegistry) { throw '-RequiredKey requires -CompareRegistry' }
$file = $PSCmdlet.GetUnresolvedProviderPathFromPSPath($Path)
if (Test-Path -LiteralPath $file) { throw "$file already exists; choose a new file name" }

$nodes = @(Get-ClusterNode -Cluster $Cluster)
# PowerShell 7 can load FailoverClusters through its Windows PowerShell compatibility layer.
if ($nodes[0].PSObject.TypeNames -like 'Deserialized.*') {
    $command = "powershell.exe -NoProfile -ExecutionPolicy Bypass -File $(Get-Literal $PSCommandPath) -Path $(Get-Literal $file)"
    if ($Cluster -ne '.') { $command += " -Cluster $(Get-Literal $Cluster)" }
    if ($CompareRegistry) { $command += ' -CompareRegistry' }
    if ($RequiredKey.Count -gt 0) { $command += " -RequiredKey $(Get-Literal ($RequiredKey -join ','))" }
    # As output, the command stays on one line. An error message would be wrapped.
    $command
    throw 'This PowerShell cannot pipe cluster objects, so no file was written. Run the powershell.exe command above.'
}
$groups = @(Get-ClusterGroup -Cluster $Cluster)
$resources = @(Get-ClusterResource -Cluster $Cluster)
$dependencies = @($resources | Get-ClusterResourceDependency)
$registryCheckpoints = @($resources | Get-ClusterCheckpoint -RegistryCheckpoint)
$cryptoCheckpoints = @($resources | Get-ClusterCheckpoint -CryptoCheckpoint)

$design = [ordered] @{
    Nodes = @($nodes | ForEach-Object {
        [ordered] @{ Cluster = "$($_.Cluster)"; Name = "$($_.Name)"; State = "$($_.State)" }
    })
    Groups = @($groups | ForEach-Object {
        [ordered] @{
            Name = "$($_.Name)"
            Id = "$($_.Id)"
            OwnerNode = "$($_.OwnerNode)"
            PreferredOwners = @(Get-OwnerName $_)
        }
    })
    Resources = @($resources | ForEach-Object {
        [ordered] @{
            Name = "$($_.Name)"
            Id = "$($_.Id)"
            ResourceType = "$($_.ResourceType)"
            OwnerGroup = "$($_.OwnerGroup)"
            PossibleOwners = @(Get-OwnerName $_)
        }
    })
    Dependencies = @($dependencies | ForEach-Object {
        [ordered] @{
            Resource = "$($_.Resource)"
            DependencyExpression = "$($_.DependencyExpression)"
        }
    })
    RegistryCheckpoints = @($registryCheckpoints | ForEach-Object {
        [ordered] @{ Resource = "$($_.Resource)"; Name = "$($_.Name)"; Type = ''; Key = '' }
    })
    CryptoCheckpoints = @($cryptoCheckpoints | ForEach-Object {
        [ordered] @{
            Resource = "$($_.Resource)"
            Name = "$($_.Name)"
            Type = "$($_.Type)"
            Key = "$($_.Key)"
        }
    })
}

if ($CompareRegistry) {
    # With -File, PowerShell passes a list as one string. Key names can also contain commas.
    $required = @($RequiredKey -split ',\s*(?=\\?(?:HKLM:?|HKEY_LOCAL_MACHINE|Software|System)\\)')
    $roots = @($registryCheckpoints | ForEach-Object { "$($_.Name)" }) + $required
    if (@($resources | Where-Object { "$($_.ResourceType)" -eq 'SQL Server' }).Count -gt 0) {
        # An instance without checkpoints has no listed key, so read the keys of all instances.
        $roots += 'SOFTWARE\Microsoft\Microsoft SQL Server'
    }
    $roots = @($roots | ForEach-Object { ($_ -replace '^(HKLM:?|HKEY_LOCAL_MACHINE)\\', '').Trim('\') } |
        Where-Object { $_ })
    # The view of a checkpoint is not shown, so also read where a 32-bit application has the key.
    $redirected = @($roots -replace '^(Software)\\(?!WOW6432Node(\\|$))', '$1\WOW6432Node\')
    $roots = @($roots + $redirected | Sort-Object -Unique)
    $random = [byte[]]::new(32)
    [Security.Cryptography.RandomNumberGenerator]::Create().GetBytes($random)
    $secret = [Convert]::ToBase64String($random)
    $design['RegistryHashes'] = @($nodes | ForEach-Object { Get-RegistryHash "$($_.Name)" $roots $secret })
    Remove-Variable -Name 'random', 'secret'
}

$json = ConvertTo-Json -InputObject $design -Depth 8
[IO.File]::WriteAllText($file, $json, [Text.UTF8Encoding]::new($false))
"Wrote ${file}: $($nodes.Count) nodes, $($groups.Count) groups and $($resources.Count) resources"
