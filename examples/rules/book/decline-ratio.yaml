# Pattern from the card schemes' monitoring programs. The thresholds are examples.
name: decline-ratio
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  month_attempts: {by: payee, window: month}
  month_declines: {by: payee, only: declined, window: month}
rules:
  - id: decline-ratio
    phase: [pre, in]
    when: >-
      counters.month_declines.count >= 50 &&
      counters.month_declines.count * 5 >= counters.month_attempts.count
    advice: step_up
    mode: shadow
    reason:
      en: A fifth or more of the merchant's payments were declined this month, and at least 50.
      zh: 该商户本月被拒绝的交易达五十笔以上，且不低于总笔数的五分之一。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
