name: five-payees
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  payees_8h: {by: payer, distinct: payee, window: 8h}
rules:
  - id: five-payees
    phase: [pre, in]
    when: counters.payees_8h.distinct >= 5
    advice: step_up
    reason:
      en: The payer has paid five or more payees in 8 hours.
      zh: 付款方 8 小时内已向五个以上收款方付款。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
