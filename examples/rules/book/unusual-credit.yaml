# Pattern from Tazama, rule 020. The thresholds are examples.
name: unusual-credit
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: unusual-credit
    phase: [pre, in]
    when: payee.habit_payments >= 10 && payee.excess > 300
    advice: step_up
    mode: shadow
    reason:
      en: The amount is far above the payee's usual amounts.
      zh: 金额远高于收款方的惯常水平。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
