# ruff: noqa: RUF001 - what is expected is written in the notation that is tested
"""The expected text of some printed clauses."""

WRITE = """\
write(node : Node, key : Key, data : Data)

when  data ≠ absent ∧ data ≠ registry(node, key)
      ∧ (∀ j : Key. above(j, key) → exists(node, j))

then  registry′(n, k) =
          data            if n = node ∧ k = key
          registry(n, k)  otherwise
      blocked′(n, k) ↔ blocked(n, k) ∧ ¬(n = node ∧ k = key ∧ registry′(n, k) = absent)
      stored′(r, p) ↔
          stored(r, p)
          ∨ (online(r) ∧ owner(r) = node ∧ checkpoint(r, p) ∧ under(p, key)
             ∧ exists′(node, p))
      copy′(r, p, k) =
          registry′(node, k)  if online(r) ∧ owner(r) = node ∧ checkpoint(r, p)
                                 ∧ under(p, key) ∧ exists′(node, p) ∧ under(p, k)
          copy(r, p, k)       otherwise
      restored′(r, p) ↔
          (restored(r, p) ∧ ¬(pending(r) ∧ owner(r) = node ∧ under(p, key)))
          ∨ (online(r) ∧ owner(r) = node ∧ checkpoint(r, p) ∧ under(p, key)
             ∧ exists′(node, p))

history
      mine′(r, p, k) =
          registry′(node, k)  if online(r) ∧ owner(r) = node ∧ checkpoint(r, p)
                                 ∧ under(p, key) ∧ exists′(node, p) ∧ under(p, k)
                                 ∧ (k = key ∨ registry(node, p) = absent)
          mine(r, p, k)       otherwise
      diverged′(r, p) ↔
          diverged(r, p)
          ∧ ¬(online(r) ∧ owner(r) = node ∧ checkpoint(r, p) ∧ under(p, key)
              ∧ exists′(node, p))
          ∧ running(r)
      origin′(n, k, x) ↔ origin(n, k, x) ∧ ¬(n = node ∧ k = key)
      copy_origin′(r, p, k, x) ↔
          origin′(node, k, x)      if online(r) ∧ owner(r) = node ∧ checkpoint(r, p)
                                      ∧ under(p, key) ∧ exists′(node, p) ∧ under(p, k)
          copy_origin(r, p, k, x)  otherwise"""

BEGIN_OFFLINE = """\
begin_offline(resource : Resource)

when  online(resource)

then  status′(r) =
          offline pending  if r = resource
          status(r)        otherwise
      restored′(r, p) ↔ restored(r, p) ∧ r ≠ resource
      saved′(r, p) ↔ saved(r, p) ∧ r ≠ resource
      dirty′(r, p) ↔ dirty(r, p) ∧ r ≠ resource
      severed′(r, p) ↔ severed(r, p) ∧ r ≠ resource"""

COMPLETE_OFFLINE_OBSERVED = """\
complete_offline(resource : Resource)

when  stopping(resource)
      ∧ (∀ p : Key.
             checkpoint(resource, p) ∧ exists(owner(resource), p) ∧ ¬severed(resource, p)
             → saved(resource, p))

then  status′(r) =
          offline    if r = resource
          status(r)  otherwise
      restored′(r, p) ↔ restored(r, p) ∧ r ≠ resource
      saved′(r, p) ↔ saved(r, p) ∧ r ≠ resource
      dirty′(r, p) ↔ dirty(r, p) ∧ r ≠ resource
      snapshot′(r, p, k) =
          absent             if r = resource
          snapshot(r, p, k)  otherwise
      severed′(r, p) ↔ severed(r, p) ∧ r ≠ resource"""

CAPTURE = """\
readings  ms-cmrp, windows-observed, vcs-regrep, live-pair

capture(resource : Resource, root : Key)

when
  in  ms-cmrp, vcs-regrep, live-pair
      dirty(resource, root) ∧ exists(owner(resource), root)
      ∧ (¬pending(resource) ∨ restored(resource, root))
  in  windows-observed
      dirty(resource, root) ∧ ¬severed(resource, root) ∧ exists(owner(resource), root)
      ∧ (¬pending(resource) ∨ restored(resource, root))

then  stored′(r, p) ↔ stored(r, p) ∨ (r = resource ∧ p = root)
      copy′(r, p, k) =
          registry(owner(r), k)  if r = resource ∧ p = root ∧ under(p, k)
          copy(r, p, k)          otherwise
      restored′(r, p) ↔ restored(r, p) ∨ (r = resource ∧ p = root ∧ online(r))
      dirty′(r, p) ↔ dirty(r, p) ∧ ¬(r = resource ∧ p = root)
      snapshot′(r, p, k) =
          absent             if r = resource ∧ p = root
          snapshot(r, p, k)  otherwise

history
      diverged′(r, p) ↔ diverged(r, p) ∧ ¬(r = resource ∧ p = root) ∧ running(r)
      copy_origin′(r, p, k, x) ↔
          origin(owner(r), k, x)   if r = resource ∧ p = root ∧ under(p, k)
          copy_origin(r, p, k, x)  otherwise"""

COMPLETE_ONLINE = """\
complete_online(resource : Resource)

when
  in  mscs-page, kb174070, windows-observed, vcs-regrep
      pending(resource) ∧ (∀ p : Key. stored(resource, p) → restored(resource, p))
  in  ms-cmrp
      pending(resource) ∧ (∀ p : Key. checkpoint(resource, p) → restored(resource, p))
  in  live-pair
      pending(resource)

then  status′(r) =
          online     if r = resource
          status(r)  otherwise

history
      mine′(r, p, k) =
          registry(owner(r), k)  if r = resource ∧ checkpoint(r, p) ∧ ¬stored(r, p)
                                    ∧ under(p, k)
          mine(r, p, k)          otherwise
  in  live-pair
      diverged′(r, p) ↔ (diverged(r, p) ∨ r = resource) ∧ running′(r)"""

CAPTURED_WHILE_ONLINE = """\
for all   r : Resource, p, k : Key
if        online(r)             (online)
          stored(r, p)          (stored)
          under(p, k)           (covered)
  in      mscs-page, kb174070
          exists(owner(r), p)   (root exists)
  in      mscs-page, kb174070, ms-cmrp, windows-observed, vcs-regrep
          ¬inconsistent(r)      (consistent)
  in      ms-cmrp, windows-observed, vcs-regrep, live-pair
          ¬dirty(r, p)          (nothing waits)
  in      windows-observed, vcs-regrep, live-pair
          ¬diverged(r, p)       (not diverged)
then      copy(r, p, k) = registry(owner(r), k)"""

COPIES_REST = """\
after     any action except add_checkpoint, remove_checkpoint, lose_copy, recreate,
          delete, restore_database
for all   r : Resource, p, k : Key
if        ¬running(r)   (at rest)
then      keeps_copy(r, p, k)"""

OFFLINE_SAVES_EVERY_TREE = """\
readings  kb174070
after     begin_offline(resource : Resource)
for all   p, k : Key
if        checkpoint(resource, p)      (checkpointed)
          exists(owner(resource), p)   (root exists)
          under(p, k)                  (covered)
then      copy′(resource, p, k) = registry(owner(resource), k)"""
