# Pattern from Tazama, rule 083. The thresholds are examples.
name: many-accounts
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  accounts_of_person: {by: payer.person, distinct: payer.account, window: 30d}
rules:
  - id: many-accounts
    phase: [pre, in]
    when: counters.accounts_of_person.distinct >= 3
    advice: step_up
    mode: shadow
    reason:
      en: This person has paid from three or more accounts in 30 days.
      zh: 同一人 30 天内使用过三个以上账户付款。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
