name: one-address
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: one-address
    phase: [pre, in]
    when: ip.parties_1h >= 4
    advice: step_up
    reason:
      en: Four or more payers have used this IP address in an hour.
      zh: 该 IP 地址一小时内已有四个以上付款方使用。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
