@echo off
rem Standard restart and failover settings
set CL=%SystemRoot%\System32\cluster.exe CLU1

%CL% /prop > "%~dp0before.txt"
for %%S in (Orders Ledger) do (
  %CL% res "%%S Service" /prop RestartAction=2 RestartThreshold=3 ^
     RestartPeriod=900000 PendingTimeout=240000
  %CL% group %%S /prop FailoverThreshold=4 FailoverPeriod=6
)
%CL% group ORDERS /setowners:N1,N2
%CL% group LEDGER /setowners:N3,N4
%CL% log /size:300
%CL% /prop > "%~dp0after.txt"
fc "%~dp0before.txt" "%~dp0after.txt"
pause
