name: largest
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  passed_90d: {by: payer, only: passed, window: 90d}
rules:
  - id: largest
    phase: [pre, in]
    when: >-
      payment.amount >= 100000 && counters.passed_90d.largest > 0 &&
      payment.amount * 2 >= counters.passed_90d.largest * 3
    advice: step_up
    reason:
      en: The amount is at least 1.5 times the payer's largest in 90 days.
      zh: 金额达到付款方 90 天内最大一笔的 1.5 倍。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
