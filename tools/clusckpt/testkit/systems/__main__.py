"""Serve the reference model as an adapter: `python -m clusckpt.testkit.systems`."""

import argparse
import sys
from collections.abc import Sequence

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.rpc import serve
from clusckpt_spec.readings import MSCS_PAGE, READINGS


def main(arguments: Sequence[str] | None = None) -> None:
    """Serve the model until the kit shuts it down."""
    chosen = _parser().parse_args(arguments)
    system = ModelSystem(READINGS[chosen.reading], seed=chosen.seed)
    serve(system, sys.stdin.buffer, sys.stdout.buffer)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m clusckpt.testkit.systems",
        description=(
            "Serve the reference model as a clusckpt-adapter/1 adapter (JSON-RPC, one object "
            "per line)."
        ),
    )
    parser.add_argument(
        "--reading",
        choices=tuple(READINGS),
        default=MSCS_PAGE.name,
        help="the reading that the model follows",
    )
    parser.add_argument(
        "--seed", type=int, default=0, help="random seed for choosing among allowed outcomes"
    )
    return parser


if __name__ == "__main__":
    main()
