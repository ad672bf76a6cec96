"""Keeps the settings below one key with the service that they belong to, on any machine."""

Setting = tuple[str, str]
"""A key and a name, in capitals: case does not tell them apart."""

Value = int | str | None

SUCCESS = 0


class Replicator:
    """One service that runs on one machine at a time, and the settings of every machine."""

    def __init__(self, root: str, owner: str) -> None:
        """Begin on a machine, with the service stopped and nothing saved."""
        self.root, self.owner, self.runs = root.upper(), owner, False
        self.settings: dict[str, dict[Setting, Value]] = {}
        self.saved: dict[Setting, Value] = {}

    def write(self, machine: str, key: str, name: str, value: Value) -> int:
        """Set a value on a machine."""
        self.settings.setdefault(machine, {})[key.upper(), name.upper()] = value
        if self.runs:
            self.save()
        return SUCCESS

    def read(self, machine: str, key: str, name: str) -> Value:
        """The value on a machine; None if there is none."""
        return self.settings.get(machine, {}).get((key.upper(), name.upper()))

    def start(self) -> int:
        """Start the service, with the settings that were saved."""
        if not self.runs:
            there = self.settings.get(self.owner, {})
            others = {at: value for at, value in there.items() if not self.is_ours(at)}
            self.settings[self.owner] = others | self.saved
            self.runs = True
        return SUCCESS

    def stop(self) -> int:
        """Stop the service."""
        self.runs = False
        return SUCCESS

    def move(self, machine: str) -> int:
        """Move the service to a machine; if it ran, it runs there."""
        if machine != self.owner:
            ran = self.runs
            self.stop()
            self.owner = machine
            if ran:
                self.start()
        return SUCCESS

    def save(self) -> None:
        """Save what the machine of the service has."""
        there = self.settings.get(self.owner, {})
        self.saved = {at: value for at, value in there.items() if self.is_ours(at)}

    def is_ours(self, setting: Setting) -> bool:
        """Whether a setting lies below the key of the service."""
        return f"{setting[0]}\\".startswith(f"{self.root}\\")
