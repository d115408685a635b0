# Pattern from Tazama, rule 030. The thresholds are examples.
name: new-payee
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  with_payee: {by: [payer, payee], only: passed, window: 30d}
rules:
  - id: new-payee
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" && payment.amount >= 500000 && counters.with_payee.count == 0 &&
      counters.with_payee.history >= 30 * DAY
    advice: step_up
    mode: shadow
    reason:
      en: "Payment of 5,000 yuan or more to a payee that this payer has not paid in 30 days."
      zh: 向 30 天内未付过款的收款方支付五千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
