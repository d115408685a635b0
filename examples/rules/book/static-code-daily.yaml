# Pattern from the People's Bank of China's rules for barcode payments (银发〔2017〕296号). Amounts are in fen.
name: static-code-daily
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  static_today: {by: payer, only: paid, where: 'payment.channel == "qr_static"', window: day}
rules:
  - id: static-code-daily
    phase: [pre, in]
    when: >-
      payment.channel == "qr_static" && payment.currency == "CNY" &&
      counters.static_today.present && counters.static_today.amount + payment.amount > 50000
    advice: limit
    limit: 50000 - counters.static_today.amount
    mode: shadow
    reason:
      en: This payment takes the payer's total with static QR codes today above 500 yuan.
      zh: 本笔将使付款方当日静态条码支付累计超过 500 元。
    public_reason: {en: The amount exceeds the daily limit for static QR codes., zh: 已超过静态条码支付的单日限额。}
