name: fan-in
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: fan-in
    phase: [pre, in]
    when: payee.parties_24h >= 5
    advice: step_up
    reason:
      en: Five or more payers have paid the payee in 24 hours.
      zh: 收款方 24 小时内收到五个以上付款方的款项。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
