@REM Correct: the values are written online on the owner, and Orders is restarted afterwards.
@echo off
call :setvalue RetryCount 4 || exit /b 1
call :setvalue RetryDelay 15 || exit /b 1
timeout /t 5 /nobreak >nul
cluster res Orders /off /wait
cluster res Orders /on /wait
exit /b 0

:setvalue
reg add HKLM\Software\Northwind\Orders /v %1 /t REG_DWORD /d %2 /f
exit /b %ERRORLEVEL%
