"""The ordinary run: what a cluster does when nothing is slow and nothing happens unseen.

- The cluster finishes everything that a line starts before the next line, including a failover and
  its restarts, unless the trace shows a resource as pending. A move that returned 997 is also
  unfinished while the trace shows the old owner.
- Nothing fails, restarts or moves unless it is logged or observed. After a restore of the
  database, a resource may restart unseen, within the limit of `restarts`.
- Restores succeed unless their failure is logged.
- Lines happen in an order that their times allow, or else in file order. A request can be in
  progress until it returns.
- Captures may lag as the reading allows, by at most `capture_seconds` of the header.

The rules allow much more, such as a resource that takes a day to start. A trace that only such a
run explains is undecided. In strict mode it violates a rule.

`follower` follows a trace under this definition, with the steps of `factored.pace` and what
`unfinished` finds in later lines. It has no clock, so it leaves the last two conditions to
`decision.passes`. `causes` names what another trace needs.
"""
