"""Fixtures for the tests of the pytest plugin."""

import pytest


@pytest.fixture(autouse=True)
def generous_patience(monkeypatch):
    """On a busy machine, a correct thread can make no progress for ten seconds."""
    monkeypatch.setattr("clusckpt.pytest_plugin.writers.PATIENCE", 60)
