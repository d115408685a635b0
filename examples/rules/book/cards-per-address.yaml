# Pattern from Stripe Radar. The thresholds are examples.
name: cards-per-address
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  cards_of_address: {by: ip, distinct: payer.card, window: 1h}
rules:
  - id: cards-per-address
    phase: [pre, in]
    when: counters.cards_of_address.distinct >= 5
    advice: step_up
    mode: shadow
    reason:
      en: Five or more cards have paid from this IP address in an hour.
      zh: 该 IP 地址一小时内已使用五张以上银行卡。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
