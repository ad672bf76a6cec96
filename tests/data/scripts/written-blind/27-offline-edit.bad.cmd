@REM Loses: reg add runs while Orders is offline.
@echo off
setlocal
set RES=Orders
set KEY=HKLM\Software\Northwind\Orders

cluster.exe res "%RES%" /offline /wait:120
if errorlevel 1 exit /b 1
reg.exe add "%KEY%" /v WorkerThreads /t REG_DWORD /d 16 /f
cluster.exe res "%RES%" /online /wait:120
