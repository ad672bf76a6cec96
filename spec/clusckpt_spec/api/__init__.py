"""Published constants of the Failover Cluster API: `states`, `status` and `control_codes`."""
