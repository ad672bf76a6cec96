Remove-ClusterCheckpoint -ResourceName 'File server name' -CheckpointName 'Microsoft Enhanced Cryptographic Provider v1.0' -Force
Add-ClusterCheckpoint -ResourceName Payroll -CryptoCheckpointType 1 -CryptoCheckpointKey PayrollKeys
