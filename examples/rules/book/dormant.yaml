# Pattern from Tazama, rule 004. The thresholds are examples.
name: dormant
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  passed_180d: {by: payer, only: passed, window: 180d}
rules:
  - id: dormant
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" && payment.amount >= 500000 && counters.passed_180d.count > 0 &&
      counters.passed_180d.since_last >= 90 * DAY
    advice: step_up
    mode: shadow
    reason:
      en: "Payment of 5,000 yuan or more from an account that has been idle for 90 days."
      zh: 沉睡 90 天以上的账户支付五千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
