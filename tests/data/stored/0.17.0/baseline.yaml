format: clusckpt-baseline/1
accepted:
  - fingerprint: "e67d70312be0"
    reason: Billing only reads its key
    until: "9999-12-31"
