@ECHO OFF
:: Weekly cold copy of the ledger files. Scheduled on all nodes, acts on the owner only.
SETLOCAL EnableDelayedExpansion
SET "RES=Ledger Service"
SET "LOG=C:\Logs\ledger-backup.log"
IF NOT EXIST L:\Data EXIT /B 0

CLUSTER RES "%RES%" /OFFLINE /WAIT:180 >>%LOG% 2>&1
IF ERRORLEVEL 1 GOTO Online
ROBOCOPY L:\Data \\backup.example.com\ledger\weekly /MIR /R:2 /W:5 /NP /LOG+:%LOG%
IF !ERRORLEVEL! GEQ 8 EVENTCREATE /T ERROR /ID 901 /L APPLICATION /SO LedgerBackup /D "Copy failed"
REG EXPORT HKLM\SOFTWARE\Fabrikam\Ledger \\backup.example.com\ledger\settings.reg /Y

:Online
CLUSTER RES "%RES%" /ONLINE /WAIT:180 >>%LOG% 2>&1
EXIT /B %ERRORLEVEL%
