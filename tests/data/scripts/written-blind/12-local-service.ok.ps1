# Correct: the stopped service is the print spooler, not a cluster resource; Orders stays online for the write.
param([string]$Printer = 'Dispatch Labels')

Stop-Service -Name Spooler -Force
try {
    Remove-Item "$env:SystemRoot\System32\spool\PRINTERS\*" -Force
    Set-ItemProperty 'HKLM:\Software\Northwind\Orders' -Name LabelPrinter -Value $Printer
}
finally {
    Start-Service -Name Spooler
}
