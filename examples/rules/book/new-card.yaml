# Pattern from Stripe Radar and Marble. The thresholds are examples.
name: new-card
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  with_card: {by: [payer.account, payer.card], only: passed, window: 90d}
rules:
  - id: new-card
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" && payment.amount >= 100000 && counters.with_card.count == 0 &&
      counters.with_card.history >= 90 * DAY
    advice: step_up
    mode: shadow
    reason:
      en: "Payment of 1,000 yuan or more with a card that this account has not used in 90 days."
      zh: 使用该账户 90 天内未用过的银行卡支付一千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
