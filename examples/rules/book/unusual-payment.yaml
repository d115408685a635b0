# Pattern from Tazama, rule 048. The thresholds are examples.
name: unusual-payment
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: unusual-payment
    phase: [pre, in]
    when: payer.habit_payments >= 10 && payer.excess > 300
    advice: step_up
    mode: shadow
    reason:
      en: The amount is far above the payer's usual amounts.
      zh: 金额远高于付款方的惯常水平。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
