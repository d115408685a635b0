# Pattern from acquirers' monitoring of cash-outs. The thresholds are examples.
name: large-refunds
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  large_refunds: {by: payee, only: refunded, where: payment.amount >= 500000, window: 90d}
rules:
  - id: large-refunds
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" && counters.large_refunds.amount >= 5000000
    advice: step_up
    mode: shadow
    reason:
      en: The merchant has made refunds of 5,000 yuan or more that total 50,000 yuan in 90 days.
      zh: 该商户九十天内单笔五千元以上的退款累计达五万元。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
