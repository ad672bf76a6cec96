"""Run many programs: the random suite in `run`, and the fixed one in `quick`."""
