@echo off
setlocal
set CLU=CLU1
set OUT=%TEMP%\%CLU%-status.txt

echo Status of %CLU% at %DATE% %TIME% > "%OUT%"
for %%O in (node group resource network netinterface) do (
    echo. >> "%OUT%"
    cluster.exe /cluster:%CLU% %%O /status >> "%OUT%"
)
cluster.exe /cluster:%CLU% /quorum >> "%OUT%"
for %%R in ("Orders Service" "Ledger Service") do (
    cluster.exe /cluster:%CLU% res %%R /listowners >> "%OUT%"
    cluster.exe /cluster:%CLU% res %%R /checkpoints >> "%OUT%"
)
find /i "Failed" "%OUT%" >nul && echo WARNING: something has failed.
type "%OUT%"
endlocal
