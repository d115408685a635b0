# Pattern from Stripe Radar. The thresholds are examples.
name: email-velocity
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  by_email: {by: payer.email, window: 1h}
rules:
  - id: email-velocity
    phase: [pre, in]
    when: counters.by_email.count >= 10
    advice: step_up
    mode: shadow
    reason:
      en: The payer's email address has made ten or more payments in an hour.
      zh: 该电子邮箱一小时内已付款十笔以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
