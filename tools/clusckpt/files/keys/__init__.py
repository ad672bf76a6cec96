"""Registry keys as people write them, in designs and traces alike.

`key_checks` validates names, keys and values. `written_keys` and `hive_prefixes` remove prefixes
such as HKLM. `doubtful_keys` recognizes a valid key that is probably a mistake.
"""
