# Pattern from Stripe Radar. The thresholds are examples.
# It reads your own facts or lists, so only an own set can have it.
name: disposable-prepaid
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  funding: {type: [credit, debit, prepaid], default: unknown, meaning: {en: Type of card, zh: 卡种}}
rules:
  - id: disposable-prepaid
    phase: [pre, in]
    when: >-
      "disposable" in email.lists && facts.funding == "prepaid"
    advice: step_up
    mode: shadow
    reason:
      en: Prepaid card with a disposable email address.
      zh: 使用预付卡和一次性电子邮箱。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
