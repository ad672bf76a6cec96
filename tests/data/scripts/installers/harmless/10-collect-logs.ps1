param([int]$Hours = 4, [string]$Case = 'adhoc')

$work = Join-Path $env:TEMP "CLU1-$Case"
New-Item $work -ItemType Directory -Force | Out-Null
Get-ClusterLog -Destination $work -TimeSpan ($Hours * 60) -UseLocalTime

$jobs = Get-ClusterNode | Where-Object State -ne Down | ForEach-Object {
    Invoke-Command -ComputerName $_.Name -AsJob -ScriptBlock {
        Get-WinEvent -ErrorAction SilentlyContinue -FilterHashtable @{
            LogName   = 'System'
            Id        = 1069, 1135, 1146, 1177, 1205, 5120
            StartTime = (Get-Date).AddHours(-$using:Hours)
        }
    }
}
$jobs | Wait-Job -Timeout 300 | Receive-Job |
    Select-Object PSComputerName, TimeCreated, Id, Message |
    Export-Csv "$work\events.csv" -NoTypeInformation
$jobs | Remove-Job -Force

Select-String -Path "$work\*_cluster.log" -Pattern ' ERR ', '\[CPM\]' | Out-File "$work\highlights.txt"
Compress-Archive -Path "$work\*" -DestinationPath "$work.zip" -Force
"Send $work.zip to support."
