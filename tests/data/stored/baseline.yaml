format: clusckpt-baseline/1
accepted:
  - fingerprint: 0ea7203b2a21
    reason: both instances use the same key provider, and nobody changes its settings
    until: "9999-12-31"
