cluster res Payroll /off
cluster res Payroll /on
call :s0
call :s1
call :s2
exit /b
:log
echo %1
exit /b
:s0
call :log a
reg add HKLM\Software\Acme\Payroll /v V0 /d 1 /f
exit /b
:s1
call :log a
reg add HKLM\Software\Acme\Payroll /v V1 /d 1 /f
exit /b
:s2
call :log a
reg add HKLM\Software\Acme\Payroll /v V2 /d 1 /f
exit /b
