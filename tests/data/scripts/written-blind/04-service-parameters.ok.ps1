# Correct: the key written during the outage is not checkpointed, and it is set on every node.
Stop-ClusterGroup OrdersRole
try {
    Invoke-Command -ComputerName (Get-ClusterNode).Name {
        $tcp = 'HKLM:\SYSTEM\CurrentControlSet\Services\Tcpip\Parameters'
        Set-ItemProperty $tcp -Name TcpTimedWaitDelay -Value 30 -Type DWord
    }
}
finally {
    Start-ClusterGroup OrdersRole
}
