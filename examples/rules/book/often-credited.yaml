# Pattern from Tazama, rule 002. The thresholds are examples.
name: often-credited
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  received_24h: {by: payee, read_for: payer, distinct: payer, window: 24h}
rules:
  - id: often-credited
    phase: [pre, in]
    when: counters.received_24h.count >= 5
    advice: step_up
    mode: shadow
    reason:
      en: The payer has received five or more payments in 24 hours.
      zh: 付款方 24 小时内已收款五笔以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
