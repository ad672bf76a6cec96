@echo off
rem Fabrikam Sync Agent, installed on the two standby nodes
setlocal
set PS=powershell.exe -NoProfile -ExecutionPolicy Bypass -Command
set NAME=Sync Agent
set KEY=SOFTWARE\Fabrikam\Shared\Sync

for %%N in (N2 N4) do sc \\%%N create FabSync binPath= "C:\Fabrikam\sync.exe" start= demand
cluster group SYNC /create
cluster group SYNC /moveto:N2
cluster res "%NAME%" /create /group:SYNC /type:"Generic Service"
cluster res "%NAME%" /priv ServiceName=FabSync

%PS% "Set-ClusterOwnerNode -Resource '%NAME%' -Owners N2,N4"
%PS% "Add-ClusterCheckpoint -ResourceName '%NAME%' -RegistryCheckpoint '%KEY%'"
if errorlevel 1 exit /b 1603
cluster group SYNC /online
