"""Where programs come from: random walks, scenarios, pairs of features, and fixed programs."""
