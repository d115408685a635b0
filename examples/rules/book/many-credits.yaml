# Pattern from Tazama, rule 016. The thresholds are examples.
name: many-credits
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: many-credits
    phase: [pre, in]
    when: payee.count_24h >= 5
    advice: step_up
    mode: shadow
    reason:
      en: The payee has received five or more payments in 24 hours.
      zh: 收款方 24 小时内已收款五笔以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
