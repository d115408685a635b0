# Pattern from the card schemes' monitoring programs. The thresholds are examples.
name: monthly-chargebacks
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  month_sales: {by: payee, only: paid, window: month}
  month_chargebacks: {by: payee, only: charged_back, window: month}
rules:
  - id: monthly-chargebacks
    phase: [pre, in]
    when: >-
      counters.month_chargebacks.count >= 5 &&
      counters.month_chargebacks.count * 1000 >= counters.month_sales.count * 15
    advice: step_up
    mode: shadow
    reason:
      en: The merchant has five or more chargebacks this month, and at least 1.5% of its payments.
      zh: 该商户本月拒付达五笔以上，且不低于交易笔数的 1.5%。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
