"""Put a review into words.

`document` builds the `clusckpt-review/1` document, and `text` prints it. `comparison` compares it
with an earlier one. The other modules have the phrases that every output format shares.
"""
