@REM Correct: the Reports key is written on its owner N2 while it is online, then the role is restarted.
@echo off
set "OWNER=N2"
reg add "\\%OWNER%\HKLM\Software\Northwind\Reports" /v Orientation /t REG_SZ /d Landscape /f
if errorlevel 1 (
    echo Could not update %OWNER%
    exit /b 1
)
cluster group ReportsRole /offline /wait
cluster group ReportsRole /online /wait
