format: clusckpt-baseline/1
accepted:
  - fingerprint: 37affad8baed
    reason: kept apart by possible owners
    until: "2999-01-01"
