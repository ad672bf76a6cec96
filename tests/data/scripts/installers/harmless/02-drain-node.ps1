#Requires -Modules FailoverClusters
[CmdletBinding(SupportsShouldProcess)]
param(
    [Parameter(Mandatory)][ValidateSet('N1','N2','N3','N4')][string]$Node,
    [int]$TimeoutMinutes = 20
)
$ErrorActionPreference = 'Stop'

$others = @(Get-ClusterNode | Where-Object { $_.Name -ne $Node -and $_.State -eq 'Up' })
if ($others.Count -lt 2) { throw "Too few nodes would be left to drain $Node." }

if ($PSCmdlet.ShouldProcess($Node, 'Pause and drain')) {
    try {
        Suspend-ClusterNode -Name $Node -Drain | Out-Null
        $deadline = (Get-Date).AddMinutes($TimeoutMinutes)
        do {
            Start-Sleep -Seconds 5
            $status = (Get-ClusterNode $Node).DrainStatus
            Write-Verbose "Drain status: $status"
        } while ($status -eq 'InProgress' -and (Get-Date) -lt $deadline)
        if ($status -ne 'Completed') { throw "Drain ended with status $status" }
        Write-Host "$Node is ready for maintenance." -ForegroundColor Green
    }
    catch {
        Write-Warning $_.Exception.Message
        Resume-ClusterNode -Name $Node -Failback Immediate
        exit 1
    }
}
