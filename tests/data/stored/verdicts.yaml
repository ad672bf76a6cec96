# The verdict that each stored trace and design gets. A key is the arguments of the command.
# To correct a verdict, change its line, and give the earlier verdict and the reason in a comment.

# The verdict, then optionally the rule and the line of the first violation.
check:
  trace-clocks.jsonl: conforms
  trace-log.jsonl: undecided # was conforms; it needs an event that the log omits
  trace-observed.jsonl: conforms
  trace-page.jsonl: violates # the rule that is reported for line 32 can vary between runs
  trace-page.jsonl --reading live-pair: violates CKPT-RESTORE-BEFORE-ONLINE at 9
  trace-page.jsonl --reading mscs-page: conforms
  trace-reading.jsonl: unspecified CKPT-DELETED-WITH-RESOURCE at 2
  trace-reading.jsonl --reading reading.toml: undecided # was conforms; it needs an assumption
  0.2.0/trace.jsonl: undecided # was conforms; it needs an event that the log omits
  0.3.0/trace-query.jsonl: undecided # was conforms; it tests none of the seven rules
  0.3.0/trace-query.jsonl --reading mscs-page: undecided # was conforms; it tests none of the seven rules
  0.3.0/trace.jsonl: conforms
  0.4.0/trace-failed.jsonl: undecided # was conforms; no line writes or reads data
  0.4.0/trace-failed.jsonl --strict: violates CKPT-ONLINE-STATES at 2
  0.4.0/trace-lost.jsonl: conforms
  0.4.0/trace-lost.jsonl --strict: conforms
  0.4.0/trace-own-choice.jsonl: conforms
  0.4.0/trace-query.jsonl: undecided # was conforms; it tests none of the seven rules
  0.4.0/trace-query.jsonl --reading mscs-page: undecided # was conforms; it tests none of the seven rules
  0.4.0/trace-saved.jsonl: violates CKPT-LOCAL-REGISTRY at 4
  0.4.0/trace.jsonl: conforms
  0.5.0/trace-delay.jsonl: violates CKPT-CAPTURE-ONLINE at 4
  0.5.0/trace-late.jsonl: undecided # was conforms; it needs an assumption
  0.5.0/trace-late.jsonl --strict: violates CKPT-CAPTURE-ONLINE at 4
  0.5.0/trace-lost.jsonl: violates CKPT-CAPTURE-ONLINE at 5
  0.5.0/trace-pending.jsonl: undecided # was conforms; it needs an assumption
  0.5.0/trace-pending.jsonl --strict: violates CKPT-CAPTURE-ONLINE at 4
  0.5.0/trace-slice.jsonl: violates CKPT-CAPTURE-ONLINE at 5
  0.6.0/trace-application.jsonl: conforms
  0.6.0/trace-application.jsonl --strict: conforms
  0.6.0/trace-exact.jsonl: violates CKPT-CAPTURE-ONLINE at 5
  0.6.0/trace-operator.jsonl: conforms
  0.6.0/trace-operator.jsonl --strict: conforms
  0.6.0/trace-saved.jsonl: violates CKPT-RESTORE-BEFORE-ONLINE at 345 # was CKPT-LOCAL-REGISTRY, the second cause
  0.6.0/trace-slice.jsonl: violates CKPT-CAPTURE-ONLINE at 6
  0.6.0/trace-subkey.jsonl: undecided # was conforms; the read leaves out a written subkey
  0.6.0/trace-subkey.jsonl --strict: undecided # was conforms; the read leaves out a written subkey
  0.7.0/header.jsonl 0.7.0/N1.jsonl 0.7.0/N2.jsonl.gz: conforms
  0.7.0/header.jsonl 0.7.0/N1.jsonl 0.7.0/N2.jsonl.gz --strict: conforms
  0.7.0/trace-machine.jsonl: violates CKPT-RESTORE-BEFORE-ONLINE at 3
  0.7.0/trace-watched.jsonl: conforms
  0.7.0/trace-watched.jsonl --strict: conforms
  0.7.0/trace-whole-tree.jsonl: violates CKPT-CAPTURE-ONLINE at 5
  0.8.0/header.jsonl 0.8.0/N1.jsonl 0.8.0/N2.jsonl: conforms
  0.8.0/header.jsonl 0.8.0/N1.jsonl 0.8.0/N2.jsonl --strict: conforms
  0.8.0/trace-instances.jsonl: conforms
  0.8.0/trace-instances.jsonl --strict: conforms
  0.8.0/trace-query.jsonl: undecided # was conforms; it tests none of the seven rules
  0.8.0/trace-start.jsonl: undecided # was conforms; it reads only a default on a node that the header omits
  0.8.0/trace-start.jsonl --strict: undecided # was conforms; it reads only a default on a node that the header omits
  0.8.0/trace-watched.jsonl: conforms
  0.8.0/trace-watched.jsonl --strict: conforms
  0.9.0/header.jsonl 0.9.0/N1.jsonl 0.9.0/N2.jsonl: conforms
  0.9.0/header.jsonl 0.9.0/N1.jsonl 0.9.0/N2.jsonl --strict: conforms
  0.9.0/trace-logger.jsonl: undecided # was conforms; no line reads data after the write
  0.9.0/trace-logger.jsonl --strict: undecided # was conforms; no line reads data after the write
  0.9.0/trace-lost.jsonl: violates CKPT-CAPTURE-ONLINE at 6
  0.9.0/trace-lost.jsonl --strict: violates CKPT-CAPTURE-ONLINE at 6
  0.9.0/trace-no-write.jsonl: undecided # was violates; someone may have written the value without a line
  0.9.0/trace-no-write.jsonl --strict: violates CKPT-RESTORE-BEFORE-ONLINE at 3
  0.9.0/trace-query.jsonl: undecided # was conforms; it tests none of the seven rules
  0.9.0/trace-unknown.jsonl: undecided # was conforms; it reads only a default on a node that the header omits
  0.9.0/trace-unknown.jsonl --strict: undecided # was conforms; it reads only a default on a node that the header omits
  0.10.0/trace-failure.jsonl: undecided # was conforms; its only write is lost
  0.10.0/trace-failure.jsonl --strict: undecided # was conforms; its only write is lost
  0.10.0/trace-lost.jsonl: violates CKPT-KB-SAVE-AT-OFFLINE at 6
  0.10.0/trace-lost.jsonl --strict: violates CKPT-KB-SAVE-AT-OFFLINE at 6
  0.10.0/trace-refused.jsonl: conforms
  0.10.0/trace-refused.jsonl --strict: conforms
  0.10.0/trace-signed.jsonl: conforms
  0.10.0/trace-signed.jsonl --strict: conforms
  0.10.0/trace-slow-stop.jsonl: undecided # was conforms; no line shows that its stop was slow
  0.10.0/trace-slow-stop.jsonl --strict: undecided # was conforms; no line shows that its stop was slow
  0.11.0/trace-named-error.jsonl: conforms
  0.11.0/trace-named-error.jsonl --strict: conforms
  0.12.0/trace-backup.jsonl: violates CKPT-IN-BACKUP at 11 # was CKPT-RESTORE-BEFORE-ONLINE, a less likely cause
  0.12.0/trace-backup.jsonl --strict: violates CKPT-IN-BACKUP at 11 # was CKPT-RESTORE-BEFORE-ONLINE, a less likely cause
  0.12.0/trace-watched.jsonl: conforms
  0.12.0/trace-watched.jsonl --strict: conforms
  0.13.0/trace-edit.jsonl: violates CKPT-DELETE-REGISTRY at 11 # was CKPT-KB-CAPTURE-AT-ADD, a less likely cause
  0.13.0/trace-edit.jsonl --strict: violates CKPT-DELETE-REGISTRY at 11 # was CKPT-KB-CAPTURE-AT-ADD, a less likely cause
  0.13.0/trace-refusal.jsonl: undecided # was conforms; it tests none of the seven rules
  0.13.0/trace-refusal.jsonl --strict: undecided # was conforms; it tests none of the seven rules
  0.13.0/trace-watched.jsonl: conforms
  0.13.0/trace-watched.jsonl --strict: conforms
  0.15.0/trace-reading.jsonl: conforms
  0.15.0/trace-reading.jsonl --reading windows-observed: violates CKPT-RESTORE-BEFORE-ONLINE at 4
  0.15.0/trace-short-forms.jsonl: conforms
  0.16.0/trace-alternative.jsonl: undecided
  0.16.0/trace-assumption.jsonl: undecided # was conforms; it needs an assumption
  0.16.0/trace-container.jsonl: undecided # was conforms; it tests none of the seven rules
  0.16.0/trace-equal-tree.jsonl: undecided # was conforms; no line writes or reads data
  0.16.0/trace-equal-tree.jsonl --strict: undecided # was conforms; no line writes or reads data
  0.16.0/trace-first-copy.jsonl: conforms
  0.16.0/trace-first-copy.jsonl --strict: conforms
  0.17.0/trace-log.jsonl: undecided # was conforms; it needs an event that the log omits
  0.17.0/trace-log.jsonl --reading 0.17.0/reading.toml: undecided # was conforms; it needs an event that the log omits
  0.17.0/trace-lost.jsonl: violates CKPT-CAPTURE-ONLINE at 5
  0.17.0/trace-saved.jsonl: conforms
  0.17.0/trace-saved.jsonl --reading mscs-page: violates CKPT-CAPTURE-ONLINE at 3
  0.17.0/trace-slice.jsonl: violates CKPT-CAPTURE-ONLINE at 4

# The exit status, then the fingerprints of the findings in sorted order.
review:
  cluster.json: status 1 0ea7203b2a21 6170443fd0d0
  cluster.yaml: status 1 0ea7203b2a21 6170443fd0d0
  cluster.yaml --baseline baseline.yaml: status 1 0ea7203b2a21 6170443fd0d0
  cluster.yaml --reading reading.toml: status 1 0ea7203b2a21 6170443fd0d0
  0.2.0/cluster.json: status 1 5c9d839a4db1 619802c7bbe3
  0.3.0/cluster.yaml: status 1 # 0.17.0 gave 0, although a checkpoint is missing
  0.3.0/cluster.yaml 0.3.0/N1.reg 0.3.0/N2.reg: status 1 # 0.17.0 gave 0, although a failover changes a value
  0.4.0/cluster.yaml: status 1 dd7d406db9cd
  0.4.0/cluster.yaml 0.4.0/install.ps1: status 1 371308b1d8d5
  0.5.0/cluster.yaml: status 0
  0.5.0/cluster.yaml 0.5.0/install.ps1: status 1 # 0.17.0 gave 0, although the script recreates a key
  0.5.0/cluster.yaml 0.6.0/accepted.ps1: status 0
  0.5.0/cluster.yaml 0.6.0/install.ps1: status 3
  0.8.0/cluster.yaml: status 1 57fb20b74666
  0.8.0/owners.yaml: status 1 57fb20b74666
  0.9.0/cluster.yaml: status 1 ede403a94193
  0.9.0/providers.yaml: status 3 # 0.9.0 gave 0, although the two providers share their containers
  0.9.0/shared-keys.yaml: status 1 66dba43791ba
  0.11.0/cluster.yaml: status 0
  0.11.0/cluster.yaml 0.11.0/output.txt: status 1 537112af4708
  0.12.0/cluster.yaml: status 1 3a75f67645ff
  0.12.0/design.yaml: status 1 37affad8baed
  0.12.0/design.yaml 0.12.0/output.txt: status 1 37affad8baed
  0.12.0/design.yaml 0.13.0/output.txt: status 1 37affad8baed
  0.14.0/cluster.json: status 0
  0.15.0/cluster.json: status 1 d80319ca169e
  0.15.0/cluster.yaml: status 1 d80319ca169e
  0.16.0/cluster.json: status 3
  0.16.0/cluster.yaml: status 0 53bc577f324e
  0.16.0/cluster.yaml 0.16.0/install.ps1: status 0 53bc577f324e
  0.16.0/remark.yaml: status 3
  0.17.0/cluster.json: status 1 ebc0314120ff
  0.17.0/cluster.yaml: status 1 dd7d406db9cd
  0.17.0/cluster.yaml 0.17.0/install.ps1: status 1 e67d70312be0
  0.17.0/cluster.yaml 0.17.0/install.ps1 --baseline 0.17.0/baseline.yaml: status 0 e67d70312be0
