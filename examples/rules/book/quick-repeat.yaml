# Pattern from Tazama, rule 076. The thresholds are examples.
name: quick-repeat
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  payer_5m: {by: payer, window: 5m}
rules:
  - id: quick-repeat
    phase: [pre, in]
    when: payment.currency == "CNY" && payment.amount >= 100000 && counters.payer_5m.count > 0
    advice: step_up
    mode: shadow
    reason:
      en: "Payment of 1,000 yuan or more within 5 minutes of the payer's last one."
      zh: 距上一笔不足 5 分钟又支付一千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
