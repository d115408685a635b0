# Pattern from the card schemes' monitoring programs. The thresholds are examples.
# It reads your own facts or lists, so only an own set can have it.
name: bin-attack
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  bin: {type: 100000..99999999, default: -1, meaning: {en: The card's BIN, zh: 卡 BIN}}
counters:
  declined_of_bin: {by: facts.bin, only: declined, distinct: card, window: 1h}
rules:
  - id: bin-attack
    phase: [pre, in]
    when: >-
      counters.declined_of_bin.distinct >= 20
    advice: step_up
    mode: shadow
    reason:
      en: Twenty or more cards with this BIN were declined in an hour.
      zh: 一小时内该 BIN 下有二十张以上的卡被拒绝。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
