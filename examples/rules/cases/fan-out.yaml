name: fan-out
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: fan-out
    phase: [pre, in]
    when: payer.parties_24h >= 5
    advice: step_up
    reason:
      en: The payer has paid five or more payees in 24 hours.
      zh: 付款方 24 小时内已向五个以上收款方付款。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
