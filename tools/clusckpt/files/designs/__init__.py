"""Read and write cluster designs, and read the baselines of their reviews.

Start with `cluster_file`. It expands the `design_shorthand`, and then runs the `cluster_checks`.
"""
