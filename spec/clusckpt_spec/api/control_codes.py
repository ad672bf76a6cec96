"""The checkpoint control codes, composed from their published bit fields.

From the most significant bit, a code has the object type (8 bits), four flags and the operation
code (20 bits). The lowest two bits of the operation code are the access, and the rest is the
function number. The two codes for resource types have the prefix `TYPE_` here, because their
published names differ only in the prefix `CLUSCTL_RESOURCE_TYPE_`.

Sources: MsCS/control-code-architecture and the page of each code.
"""

from dataclasses import dataclass
from enum import IntEnum, IntFlag

from clusckpt_spec.register.record import RuleID

_OBJECT_SHIFT = 24
_GLOBAL = 1 << 23
_MODIFY = 1 << 22
_USER = 1 << 21
_INTERNAL = 1 << 20
_OPERATION_BITS = (1 << 20) - 1
_ACCESS_BITS = 0b11
_FUNCTION_SHIFT = 2
_MAX_FUNCTION = _OPERATION_BITS >> _FUNCTION_SHIFT
_MAX_CODE = (1 << 32) - 1


class InvalidControlCode(ValueError):
    """Raised for a number or layout that is not a valid control code."""


class ControlObject(IntEnum):
    """The type of object that a control code applies to (clusapi CLUSTER_CONTROL_OBJECT)."""

    RESOURCE = 0x01
    RESOURCE_TYPE = 0x02
    GROUP = 0x03
    NODE = 0x04
    NETWORK = 0x05
    NETWORK_INTERFACE = 0x06
    CLUSTER = 0x07
    USER = 0x80


class Access(IntFlag):
    """The access bits; a code can have both."""

    ANY = 0
    READ = 1
    WRITE = 2


@dataclass(frozen=True, slots=True)
class CodeLayout:
    """The bit fields of a control code.

    `modify` says that the operation modifies data, which may raise an event; `for_all` is the
    global bit, `user` marks a code that the cluster service does not define, and `internal` one
    that only the cluster service may use.
    """

    about: ControlObject
    function: int
    access: Access
    modify: bool = False
    for_all: bool = False
    user: bool = False
    internal: bool = False

    @property
    def operation(self) -> int:
        """The operation code: bits 19 to 0."""
        return self.function << _FUNCTION_SHIFT | self.access


def encode_layout(layout: CodeLayout) -> int:
    """Return the numeric control code with these fields.

    Raises:
        InvalidControlCode: if the function does not fit its 18 bits.

    >>> hex(encode_layout(CodeLayout(ControlObject.GROUP, 1, Access.WRITE, modify=True)))
    '0x3400006'
    """
    if not 0 <= layout.function <= _MAX_FUNCTION:
        message = f"function {layout.function} is outside the range 0 to {_MAX_FUNCTION}"
        raise InvalidControlCode(message)
    flags = (
        (_GLOBAL, layout.for_all),
        (_MODIFY, layout.modify),
        (_USER, layout.user),
        (_INTERNAL, layout.internal),
    )
    number = layout.about << _OBJECT_SHIFT | layout.operation
    return number + sum(bit for bit, is_set in flags if is_set)


def decode_layout(number: int) -> CodeLayout:
    """Return the fields of a numeric control code.

    Raises:
        InvalidControlCode: if it is not a number of 32 bits whose object is a published one.

    >>> decode_layout(encode_layout(CodeLayout(ControlObject.NODE, 7, Access.READ))).function
    7
    """
    objects = {kind.value for kind in ControlObject}
    if not 0 <= number <= _MAX_CODE or number >> _OBJECT_SHIFT not in objects:
        names = ", ".join(f"0x{kind.value:02X} {kind.name}" for kind in ControlObject)
        message = f"{number} is not a control code: bits 31 to 24 name the object, one of {names}"
        raise InvalidControlCode(message)
    operation = number & _OPERATION_BITS
    return CodeLayout(
        about=ControlObject(number >> _OBJECT_SHIFT),
        function=operation >> _FUNCTION_SHIFT,
        access=Access(operation & _ACCESS_BITS),
        modify=bool(number & _MODIFY),
        for_all=bool(number & _GLOBAL),
        user=bool(number & _USER),
        internal=bool(number & _INTERNAL),
    )


class UnknownControlCode(ValueError):
    """Raised for a control code that is not a checkpoint code."""


def _write_code(function: int) -> int:
    """Return the code of a function that changes the checkpoints of a resource."""
    return encode_layout(CodeLayout(ControlObject.RESOURCE, function, Access.WRITE, modify=True))


def _read_code(function: int, about: ControlObject = ControlObject.RESOURCE) -> int:
    """Return the code of a function that lists checkpoints."""
    return encode_layout(CodeLayout(about, function, Access.READ))


class ControlCode(IntEnum):
    """Every control code involved with checkpointing, by the number of its function."""

    ADD_REGISTRY_CHECKPOINT = _write_code(40)
    DELETE_REGISTRY_CHECKPOINT = _write_code(41)
    GET_REGISTRY_CHECKPOINTS = _read_code(42)
    ADD_CRYPTO_CHECKPOINT = _write_code(43)
    DELETE_CRYPTO_CHECKPOINT = _write_code(44)
    GET_CRYPTO_CHECKPOINTS = _read_code(45)
    ADD_REGISTRY_CHECKPOINT_64BIT = _write_code(47)
    ADD_REGISTRY_CHECKPOINT_32BIT = _write_code(48)
    ADD_CRYPTO_CHECKPOINT_EX = _write_code(181)
    TYPE_GET_REGISTRY_CHECKPOINTS = _read_code(42, ControlObject.RESOURCE_TYPE)
    TYPE_GET_CRYPTO_CHECKPOINTS = _read_code(45, ControlObject.RESOURCE_TYPE)

    @property
    def published_name(self) -> str:
        """The name in the documents.

        >>> ControlCode.TYPE_GET_CRYPTO_CHECKPOINTS.published_name
        'CLUSCTL_RESOURCE_TYPE_GET_CRYPTO_CHECKPOINTS'
        """
        return f"CLUSCTL_RESOURCE_{self.name}"

    @property
    def layout(self) -> CodeLayout:
        """The parts of the number.

        >>> ControlCode.DELETE_CRYPTO_CHECKPOINT.layout.function
        44
        """
        return decode_layout(self.value)

    @property
    def needs_all_access(self) -> bool:
        """Whether the modify bit is set, which asks for All access ([MS-CMRP] 3.1.4.2.74, A37).

        >>> ControlCode.ADD_CRYPTO_CHECKPOINT.needs_all_access
        True
        >>> ControlCode.GET_CRYPTO_CHECKPOINTS.needs_all_access
        False
        """
        return self.layout.modify

    @property
    def rule(self) -> RuleID:
        """The rule that is this code's contract."""
        return RuleID[self.name.replace("_CHECKPOINTS", "").replace("_CHECKPOINT", "")]


def control_code(named: str | int) -> ControlCode:
    """Return the control code with this name or number.

    Args:
        named: the published name, or the number as 32 bits without a sign.

    Raises:
        UnknownControlCode: if it is none of the checkpoint codes.

    >>> add = ControlCode.ADD_REGISTRY_CHECKPOINT
    >>> control_code("CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT") is control_code(int(add)) is add
    True
    """
    for code in ControlCode:
        if named in (code.published_name, code.value):
            return code
    allowed = ", ".join(code.published_name for code in ControlCode)
    message = f"{named!r} is not a checkpoint control code; allowed: {allowed}, or their numbers"
    raise UnknownControlCode(message)
