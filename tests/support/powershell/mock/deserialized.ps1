# Makes the mock cmdlets behave as they do through the Windows PowerShell compatibility layer of
# PowerShell 7: results are copies whose nested objects are strings, and they do not bind as input.

$global:StandInLive = ${function:Invoke-StandIn}

function ConvertTo-StandInDeserialized($Live) {
    $copy = [ordered] @{}
    foreach ($property in $Live.PSObject.Properties) {
        if ($property.Name -like 'StandIn*') { continue }
        $value = $property.Value
        if ($value -is [array]) { $value = @($value | ForEach-Object { "$_" }) } else { $value = "$value" }
        $copy[$property.Name] = $value
    }
    $result = [pscustomobject] $copy
    $result.PSObject.TypeNames.Clear()
    $result.PSObject.TypeNames.Add("Deserialized.Microsoft.FailoverClusters.PowerShell.$($Live.GetType().Name)")
    $result.PSObject.TypeNames.Add('Deserialized.System.Object')
    if ($Live -is [Named]) { $result | Add-Member ScriptMethod ToString { $this.Name } -Force }
    $result
}

function Invoke-StandIn([string] $Name, $Given, [bool] $Asks) {
    if ($Given.ContainsKey('InputObject')) {
        return Write-Error "${Name}: The input object cannot be bound to any parameters for the command."
    }
    foreach ($result in @(& $global:StandInLive $Name $Given $Asks)) {
        if ($result -is [string]) { $result } else { ConvertTo-StandInDeserialized $result }
    }
}
