# Pattern from Tazama, rule 091. The thresholds are examples.
name: report-threshold
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: report-threshold
    phase: [pre, in]
    when: payment.currency == "CNY" && payment.amount >= 5000000
    advice: step_up
    mode: shadow
    reason:
      en: "Payment of 50,000 yuan or more."
      zh: 单笔达到五万元。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
