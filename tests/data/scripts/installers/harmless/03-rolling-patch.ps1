# Run from the management server. Installs one .msu on each node in turn.
param([string]$Cluster = 'CLU1', [Parameter(Mandatory)][string]$Package)

function Write-Log([string]$Text) {
    "$(Get-Date -Format s) $Text" | Tee-Object -FilePath "$PSScriptRoot\patch.log" -Append
}

foreach ($node in (Get-ClusterNode -Cluster $Cluster | Sort-Object Name).Name) {
    Write-Log "Draining $node"
    Suspend-ClusterNode -Cluster $Cluster -Name $node -Drain -Wait -ErrorAction Stop

    $session = New-PSSession -ComputerName $node
    try {
        Copy-Item $Package -Destination 'C:\Windows\Temp\update.msu' -ToSession $session
        $rc = Invoke-Command -Session $session -ScriptBlock {
            & dism.exe /Online /Add-Package /PackagePath:C:\Windows\Temp\update.msu /Quiet /NoRestart | Out-Null
            $LASTEXITCODE
        }
    }
    finally { Remove-PSSession $session }

    if ($rc -notin 0, 3010) { Write-Log "DISM returned $rc on $node"; break }
    Restart-Computer -ComputerName $node -Force -Wait -For PowerShell -Timeout 2400
    while ((Get-ClusterNode -Cluster $Cluster -Name $node).State -notin 'Paused', 'Up') { Start-Sleep 10 }
    Resume-ClusterNode -Cluster $Cluster -Name $node -Failback Immediate
    Write-Log "$node done"
}
