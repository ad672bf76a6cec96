"""The pytest plugin for the last stage of `.ci/run`, which comes after the main tests."""

from tests.support.selection import is_main


def pytest_collection_modifyitems(config, items):
    """Deselect the main tests, and those that are marked as `repeated`."""
    left_out = dict.fromkeys(
        item for item in items if is_main(item) or item.get_closest_marker("repeated")
    )
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]
