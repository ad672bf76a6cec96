@REM Correct: only Windows Error Reporting keys, which are not checkpointed, are written during the outage.
@echo off
setlocal
set "WER=HKLM\SOFTWARE\Microsoft\Windows\Windows Error Reporting\LocalDumps\Orders.exe"
cluster resource "Orders" /offline /wait
reg query HKLM\Software\Northwind\Orders /s > "%TEMP%\orders-before.txt"
for %%N in (N1 N2) do (
    reg add "\\%%N\%WER%" /v DumpType /t REG_DWORD /d 2 /f
)
cluster resource "Orders" /online /wait
