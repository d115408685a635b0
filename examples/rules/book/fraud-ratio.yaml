# Pattern from the card schemes' monitoring programs. The thresholds are examples.
name: fraud-ratio
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  month_sales: {by: payee, only: paid, window: month}
  month_frauds: {by: payee, only: fraud, window: month}
rules:
  - id: fraud-ratio
    phase: [pre, in]
    when: >-
      counters.month_frauds.count >= 3 &&
      counters.month_frauds.amount * 1000 >= counters.month_sales.amount * 9
    advice: step_up
    mode: shadow
    reason:
      en: The merchant has three or more frauds this month, worth at least 0.9% of its sales.
      zh: 该商户本月欺诈达三笔以上，且金额不低于交易额的 0.9%。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
