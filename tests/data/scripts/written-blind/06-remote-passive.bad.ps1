# Loses: the Orders change is made only on N2, which does not own OrdersRole.
param([string]$Endpoint = 'https://pay.northwind.example/v3')

$session = New-PSSession -ComputerName N2
try {
    Invoke-Command -Session $session -ScriptBlock {
        Set-ItemProperty -Path 'HKLM:\Software\Northwind\Orders' -Name PaymentEndpoint -Value $using:Endpoint
    }
    Move-ClusterGroup -Name OrdersRole -Node N2
}
finally {
    Remove-PSSession $session
}
