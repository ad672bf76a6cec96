@echo off
rem Licence reduction: run both applications as one role on N1/N2
set C=cluster.exe /cluster:CLU1

%C% group LEDGER /offline /wait
for %%N in (N1 N2) do %C% res "Ledger Service" /addowner:%%N
%C% group LEDGER /move:N1 /wait
for %%N in (N3 N4) do %C% res "Ledger Service" /removeowner:%%N

for %%R in ("Ledger Disk" "Ledger Service") do (
    %C% res %%R /moveto:ORDERS
)
%C% group LEDGER /delete
%C% group ORDERS /online /wait
%C% res
