"""What the reports of `check`, `review` and `conform` have in common."""

from pkgutil import resolve_name
from typing import TYPE_CHECKING, ClassVar

import msgspec


class Result(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A report with a `status`, which is the exit status of its command."""

    _renderer: ClassVar[str]
    """The function that returns the text report, by name: it is in `clusckpt`, which imports us."""

    if TYPE_CHECKING:

        @property
        def status(self) -> int:
            """A field in some reports, and a property in others."""

    @property
    def passed(self) -> bool:
        """Whether the status is 0. An undecided result did not pass."""
        return self.status == 0

    def __bool__(self) -> bool:
        """Return `passed`, so that `assert report` fails unless the report passed."""
        return self.passed

    def __str__(self) -> str:
        """Return the text report."""
        text: str = resolve_name(self._renderer)(self)
        return text
