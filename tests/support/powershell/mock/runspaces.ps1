# Reads one folder per line, runs run.ps1 on it in a fresh runspace, and prints the result as one line of JSON.
$ErrorActionPreference = 'Stop'
$replies, $modules = [Console]::Out, $env:PSModulePath
# The host keeps the first writer that it prints to, so all runs use the same two.
$output, $errors = [IO.StringWriter]::new(), [IO.StringWriter]::new()
[Console]::SetOut($output)
[Console]::SetError($errors)

while ($folder = [Console]::In.ReadLine()) {
    $output, $errors | ForEach-Object { $null = $_.GetStringBuilder().Clear() }
    # With this host, Write-Host and tables print as they do in a process of their own.
    $runspace = [runspacefactory]::CreateRunspace($Host, [initialsessionstate]::CreateDefault2())
    $runspace.Open()
    $shell = [powershell]::Create($runspace)
    $null = $shell.AddScript('. $args[0] $args[1]; $LASTEXITCODE')
    $status = $shell.AddArgument((Join-Path $PSScriptRoot 'run.ps1')).AddArgument($folder).Invoke()
    $shell.Streams.Error | ForEach-Object { $errors.WriteLine("$_") }
    $shell.Dispose()
    $runspace.Dispose()
    # Runspaces share the environment. run.ps1 extends this variable, and overwrites the others that it uses.
    $env:PSModulePath = $modules
    $result = @{ status = $status[-1]; output = "$output"; errors = "$errors" }
    $result.cpu_seconds = [Diagnostics.Process]::GetCurrentProcess().TotalProcessorTime.TotalSeconds
    $replies.WriteLine((ConvertTo-Json -InputObject $result -Compress -EscapeHandling EscapeNonAscii))
}
