"""Run many programs: the random suite in `run` and `search_loop`, and the fixed one in `quick`."""
