name: young-payee
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  payee_180d: {by: payee, window: 180d}
rules:
  - id: young-payee
    phase: [pre, in]
    when: >-
      payment.amount >= 500000 && counters.payee_180d.since_first < 7 * DAY &&
      counters.payee_180d.history >= 180 * DAY
    advice: step_up
    reason:
      en: "Payment of 5,000 yuan or more to a payee that first appeared in the last 7 days."
      zh: 向首次出现不足 7 天的收款方支付五千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
