@REM Loses: OrdersRole is moved to N2 and the key is then edited on N1 only.
@echo off
echo %DATE% %TIME% moving Orders away >> %TEMP%\change.log
cluster group OrdersRole /moveto:N2 /wait
reg add HKLM\SOFTWARE\Northwind\Orders /v AuditPath /t REG_SZ /d "O:\Audit" /f >> %TEMP%\change.log 2>&1
cluster group OrdersRole /moveto:N1 /wait
echo %DATE% %TIME% done >> %TEMP%\change.log
