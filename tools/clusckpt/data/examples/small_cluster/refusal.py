"""The exception that makes a request fail with a Win32 status."""


class Refusal(Exception):
    """The cluster refuses a request, and returns `status` to the caller."""

    def __init__(self, status: int) -> None:
        """Refuse with a status."""
        super().__init__(f"status {status}")
        self.status = status
