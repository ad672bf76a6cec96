"""Put a chosen program where `conform --database` finds it."""

import msgspec


def save_program(directory, rule, program):
    """Write a program as an earlier run would have saved it."""
    (directory / f"{rule}.json").write_bytes(msgspec.json.encode(program))
