# Pattern from Tazama, scoring of a typology. The thresholds are examples.
name: weighted-score
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: weighted-score
    phase: [pre, in]
    when: >-
      (payment.currency == "CNY" && payment.amount >= 1000000 ? 40 : 0) +
      (payer.count_1h >= 5 ? 30 : 0) + (payment.hour >= 0 && payment.hour < 6 ? 30 : 0) +
      (payee.parties_24h >= 10 ? 20 : 0) >= 70
    advice: step_up
    mode: shadow
    reason:
      en: "Amount, frequency, hour and number of payers together look risky."
      zh: 金额、频次、时段和付款人数综合评分偏高。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
