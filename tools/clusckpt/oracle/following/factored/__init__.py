"""The set of possible states in factored form, so that independent roots never multiply.

Terms:

* A *cell* is a set of overlapping roots, or a key container, with its data on every node.
* The *control state* is the rest: which nodes are up, who owns a group, each resource's state.
* A *product* is one control state with a set of possible states, or *rows*, for each cell.
* A *component* is a set of groups that share no cell with others. It is a union of products.

**The invariant.** Choose one product from each component, and one row from each of its cells, and
join them. The results, with what internal steps reach from them, are exactly the states that the
reference follower (`following.follower`) has after the same lines. This holds because a cell's
steps read only its own data and the control state, and leave the control state alone. A cell that
does change it, as a fatal restore failure does, is *coupled*: its data moves into the control
state. An event that connects cells or components raises `LayoutTooFine`, and is tried again after
they have been merged. No rule is reimplemented: `transitions` runs the reference model on one cell.

**An example.** Resource R is online on N1, with roots A and B that both hold 0. Captures are
delayed, and snapshots in flight are left out here. A row is (tree on N1, stored copy, tree on N2).

| After | Control state | Rows of A | Rows of B |
|---|---|---|---|
| N1 writes A = 1 | online on N1 | (1,0,-) (1,1,-) | (0,0,-) |
| N1 writes B = 2 | online on N1 | (1,0,-) (1,1,-) | (2,0,-) (2,2,-) |
| N1 crashes | offline on N1, or on N2 | the same | the same |
| | pending on N2 | those, and (1,0,0) (1,1,1) | those, and (2,0,0) (2,2,2) |
| | online on N2 | (1,0,0) (1,1,1) | (2,0,0) (2,2,2) |
| R is seen online, A = 1 on N2 | online on N2 | (1,1,1) | (2,0,0) (2,2,2) |

The second line stands for 2 x 2 states in 2 + 2 rows; with n roots, for 2**n states in 2n rows.
After the crash each cell restores on its own. Coming online is a step of the control state, which
every cell must allow, so it keeps only restored rows. An observation filters one cell at a time.
If it leaves no product, the line is a violation, which `diagnosis` describes.

**Beyond the limits** the invariant becomes two inclusions. A sample has only real states
(`sampling`), and a view has the projection of every real state (`bounds.view`). The package
`bounds` combines them.

Read `layout`, `cell`, `component`, `states` and `follower`, in that order. The other modules:

* Splitting and merging: `projection`, `routing`, `reach`, `regrouping` and `retries`.
* Running the model less often: `transitions`, `shapes`, `symmetry`, `bursts` and `versions`.
* Keeping fewer states: `look_ahead`, `guesses` and `sampling`, and `outline` for a view.
* The ordinary run: `pace`, `line_timing`, `postponing` and `restarts`.
* Describing a violation: `diagnosis` and `provenance`.
"""
