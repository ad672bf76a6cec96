@echo off
:: On-call: get Orders running in rack B when rack A loses cooling
setlocal enabledelayedexpansion
set "R=Orders Service"
set TARGET=%1
if not defined TARGET set TARGET=N4

cluster CLU1 res "%R%" /addowner:%TARGET%
for /l %%i in (1,1,3) do (
    cluster CLU1 group ORDERS /moveto:%TARGET% /wait:120
    if !errorlevel! equ 0 goto done
    timeout /t 15 >nul
)
echo Could not move ORDERS
exit /b 1

:done
echo ORDERS is on %TARGET%
