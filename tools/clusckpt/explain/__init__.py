"""Diagnose one incident: why a setting came back, vanished or differs between nodes.

`evidence` takes confirmed `facts` from options, `nodes`, `exports` and `logs`; `free_text` only
suggests some. `scenarios` runs each of the `causes` on the reference model, and `diagnosis` keeps
those with evidence. `repair` looks for a plan that is verified for all that remain possible, and
`answer` puts the result together. Start with `answer`.
"""
