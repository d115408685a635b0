name: stopped-attempts
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  stopped_1h: {by: payer, only: stopped, window: 1h}
rules:
  - id: stopped-attempts
    phase: [pre, in]
    when: counters.stopped_1h.count >= 3
    advice: step_up
    reason:
      en: Three or more of the payer's payments were stopped in the last hour.
      zh: 付款方一小时内已有三笔以上交易被拦截。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
