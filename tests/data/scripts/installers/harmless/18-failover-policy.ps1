$policy = @'
Group,Preferred,Threshold
ORDERS,N1;N2,3
LEDGER,N3;N4,2
'@ | ConvertFrom-Csv

$class = New-Object System.Collections.Specialized.StringCollection
[void]$class.Add('FabrikamApps')

foreach ($row in $policy) {
    $g = Get-ClusterGroup $row.Group
    $g | Set-ClusterOwnerNode -Owners ($row.Preferred -split ';')
    $g.FailoverThreshold = [int]$row.Threshold
    $g.FailoverPeriod = 6
    $g.AutoFailbackType = 1
    $g.FailbackWindowStart = 1
    $g.FailbackWindowEnd = 4
    $g.AntiAffinityClassNames = $class
    $g | Get-ClusterResource | % { $_.PendingTimeout = 300000 }
}
