"""The `clusckpt` command line. Start reading at `app`; `main` is the only public name.

Each command is a function in the module of the same name: `demo`, `review`, `explain`, `export`,
`check`, `conform`, `vectors`, `gallery`, `rules` and `prove`. A module named `COMMAND_something`
holds a larger part of that command. The other modules are shared:

- `app`: the Typer application, which imports a command only when it runs.
- `options`, `arguments`: shared options, wildcard expansion and path checks.
- `output`, `progress`, `help`: reports, progress bars and help text.
- `errors`, `streams`: exit statuses, error messages and standard streams.

Exit status: 0 passed, 1 finding or violation, 2 invalid input or usage, 3 undecided.
"""

from clusckpt.cli.app import main

__all__ = ["main"]
