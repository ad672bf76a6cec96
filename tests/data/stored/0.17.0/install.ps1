# An installer whose new checkpoint collides with Payroll's in cluster-repaired.yaml.
$key = 'Software\Acme\Payroll\Rates'
New-Item -Path 'C:\Acme\Logs' -ItemType Directory
Add-ClusterCheckpoint -ResourceName Billing -RegistryCheckpoint $key
