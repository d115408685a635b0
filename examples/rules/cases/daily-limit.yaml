name: daily-limit
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: daily-limit
    phase: [pre, in]
    when: payer.present && payer.paid_amount_today + payment.amount > 500000
    advice: step_up
    reason:
      en: "This payment takes the payer's total today above 5,000 yuan."
      zh: 本笔将使付款方当日累计超过五千元。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
