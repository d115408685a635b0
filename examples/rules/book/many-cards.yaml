# Pattern from Stripe Radar and Adyen. The thresholds are examples.
name: many-cards
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  cards_of_account: {by: payer.account, distinct: payer.card, window: 24h}
rules:
  - id: many-cards
    phase: [pre, in]
    when: counters.cards_of_account.distinct >= 4
    advice: step_up
    mode: shadow
    reason:
      en: The account has used four or more cards in 24 hours.
      zh: 该账户 24 小时内已使用四张以上银行卡。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
