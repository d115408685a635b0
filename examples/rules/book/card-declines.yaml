# Pattern from Stripe Radar. The thresholds are examples.
name: card-declines
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: card-declines
    phase: [pre, in]
    when: card.declined_count_1h >= 3
    advice: step_up
    mode: shadow
    reason:
      en: The card has been declined three or more times in an hour.
      zh: 该卡一小时内已被拒绝三次以上。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
