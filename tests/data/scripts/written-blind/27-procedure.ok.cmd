@REM Correct: the checkpoint is removed for the offline edit and added back before going online.
@echo off
setlocal
set RES=Orders
set KEY=Software\Northwind\Orders

cluster.exe res "%RES%" /offline /wait || exit /b 1
cluster.exe res "%RES%" /removecheckpoints:"%KEY%" || goto online
reg.exe add "HKLM\%KEY%" /v WorkerThreads /t REG_DWORD /d 24 /f
cluster.exe res "%RES%" /addcheckpoints:"%KEY%"

:online
cluster.exe res "%RES%" /online /wait
