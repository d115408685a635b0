# Pattern from Tazama, rule 028. The thresholds are examples.
# It reads your own facts or lists, so only an own set can have it.
name: minor
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  payer_age: {type: 0..150, default: -1, meaning: {en: The payer's age, zh: 付款方年龄}}
rules:
  - id: minor
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" && payment.amount >= 100000 && facts.payer_age >= 0 &&
      facts.payer_age < 18
    advice: step_up
    mode: shadow
    reason:
      en: "A minor pays 1,000 yuan or more."
      zh: 未成年人支付一千元以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
