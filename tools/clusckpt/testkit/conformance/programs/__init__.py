"""Test programs: what they consist of, which keys they may touch, and how they shrink."""
