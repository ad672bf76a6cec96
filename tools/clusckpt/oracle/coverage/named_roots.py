"""The registry key that the input of a control code names."""

from typing import Final

from clusckpt_model.names import SEPARATOR, FoldedPath, InvalidPath
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.events import ClusterResourceControl

_ADDED_VIEWS: Final[dict[ControlCode, View]] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "native",
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: "native",
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: "32",
}


def named_root(text: str, view: View = "native", platform: Platform = "x64") -> FoldedPath:
    """Return the key that an input names, or () if it names none."""
    names = filter(None, text.split(SEPARATOR))  # A8 may accept a stray backslash.
    try:
        return key_path(SEPARATOR.join(names), view, platform)
    except InvalidPath:
        return ()


def added_root(event: ClusterResourceControl, platform: Platform) -> FoldedPath:
    """Return the root that a control code adds if it succeeds, or () if it adds none."""
    view = _ADDED_VIEWS.get(control_code(event.code))
    return named_root(event.input, view, platform) if view and event.input else ()
