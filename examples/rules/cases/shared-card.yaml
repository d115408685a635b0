name: shared-card
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  accounts_of_card: {by: payer.card, distinct: payer, window: 7d}
rules:
  - id: shared-card
    phase: [pre, in]
    when: counters.accounts_of_card.distinct >= 3
    advice: step_up
    reason:
      en: Three or more accounts have paid with this card in 7 days.
      zh: 该卡 7 天内被三个以上账户使用。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
