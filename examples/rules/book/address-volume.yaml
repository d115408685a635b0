# Pattern from Jube. The thresholds are examples.
name: address-volume
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: address-volume
    phase: [pre, in]
    when: payment.currency == "CNY" && ip.present && ip.amount_24h + payment.amount > 10000000
    advice: step_up
    mode: shadow
    reason:
      en: "This payment takes the total from its IP address in 24 hours above 100,000 yuan."
      zh: 本笔将使该 IP 地址 24 小时内累计超过十万元。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
