@REM Loses: with /full the disk, and so Orders, is offline when the value is deleted, and it comes back.
@echo off
set "KEY=HKLM\Software\Northwind\Orders"
if /i "%~1"=="/full" (
    echo Cycling storage
    cluster resource "Orders Disk" /offline /wait
)
reg delete "%KEY%" /v LegacyQueue /f
cluster group OrdersRole /online /wait
