# Fifteen usual rules of a Chinese acquirer, as an own rule set: see docs/integrate/china.md.
# Amounts are in fen. Thresholds, categories and card prefixes are examples; replace them with yours.
# To make the card-… rules cover wallets too, replace "card." with "payer." in them.
name: acquirer
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  merchant_age_days: {type: 0..40000, default: -1, meaning: {en: Days since the merchant joined, zh: 商户入网天数}}
  score: {type: 0..1000, default: -1, meaning: {en: Score of our model, zh: 模型评分}}
  ip_km: {type: 0..20100, default: -1, meaning: {en: Kilometres from the payer's IP address to the shop, zh: 付款方 IP 所在地距门店的公里数}}
  credit: {type: bool, default: false, meaning: {en: Paid with a credit card or on credit, zh: 使用信用卡或信用支付}}
  bin: {type: 0..999999, default: -1, meaning: {en: First six digits of the card, zh: 卡号前六位}}
rules:
  - id: night
    phase: [pre, in]
    when: |
      !("vip" in payee.lists) && payment.currency == "CNY" && payment.amount >= 500000 &&
      (payment.hour >= 23 || payment.hour >= 0 && payment.hour < 5)
    advice: step_up
    reason: {en: "Payment of 5,000 yuan or more between 23:00 and 05:00.", zh: 23 时至次日 5 时支付五千元以上。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: risky-category
    phase: [pre, in]
    when: |
      payment.mcc in ["5933", "6051", "7273", "5967"] &&
      payment.currency == "CNY" && payment.amount >= 200000
    advice: step_up
    reason: {en: "Payment of 2,000 yuan or more in a high-risk merchant category.", zh: 在高风险类别的商户支付两千元以上。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: card-many-merchants
    phase: [pre, in]
    when: card.parties_10m >= 3
    advice: step_up
    reason: {en: Card already used at 3 or more merchants in 10 minutes., zh: 该卡十分钟内已在三家商户交易。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: card-often
    phase: [pre, in]
    when: card.count_1h >= 5
    advice: step_up
    reason: {en: Card already used 5 or more times in an hour., zh: 该卡一小时内已交易五次。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: card-daily-limit
    phase: [pre, in]
    when: |
      card.present && payment.currency == "CNY" &&
      card.paid_amount_today + payment.amount > 5000000
    advice: limit
    limit: 5000000 - card.paid_amount_today
    reason: {en: "Payment exceeds the card's daily limit of 50,000 yuan.", zh: 超过单卡五万元的日限额。}
    public_reason: {en: You have reached your daily limit., zh: 您已达到当日限额。}

  - id: above-merchant-mean
    phase: [pre, in]
    when: |
      !("vip" in payee.lists) && merchant.habit_payments >= 20 &&
      payment.amount > 10 * merchant.habit_mean
    advice: step_up
    reason: {en: Amount is more than 10 times the merchant's average ticket., zh: 金额超过该商户笔均金额的十倍。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: merchant-30-days
    phase: [pre, in]
    when: |
      !("vip" in payee.lists) && payment.currency == "CNY" &&
      merchant.amount_30d + payment.amount > 30000000
    advice: delay_settlement
    reason: {en: "Merchant's 30-day volume exceeds 300,000 yuan.", zh: 商户 30 天内的交易金额超过三十万元。}
    public_reason: {en: We are reviewing the merchant's recent payments., zh: 正在核查商户近期的交易。}

  - id: new-merchant-large
    phase: [pre, in]
    when: |
      facts.merchant_age_days >= 0 && facts.merchant_age_days < 30 &&
      payment.currency == "CNY" && payment.amount >= 1000000
    advice: delay_settlement
    reason: {en: "Payment of 10,000 yuan or more in the merchant's first 30 days.", zh: 商户入网不满 30 天，单笔一万元以上。}
    public_reason: {en: We are reviewing the merchant's recent payments., zh: 正在核查商户近期的交易。}

  - id: high-score
    phase: [pre, in]
    when: facts.score >= 900
    advice: deny
    reason: {en: Model score is 900 or higher., zh: 模型评分达到 900。}
    public_reason: {en: The payment looked unusual., zh: 该笔交易存在异常。}

  - id: far-from-shop
    phase: [pre, in]
    when: |
      !("vip" in payee.lists) && payment.channel in ["qr_static", "qr_dynamic"] && facts.ip_km > 500
    advice: step_up
    reason: {en: QR payment made more than 500 km from the store., zh: 扫码地点距门店超过 500 公里。}
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}

  - id: round-on-credit
    phase: [pre, in]
    when: |
      facts.credit && payment.currency == "CNY" &&
      payment.amount >= 500000 && payment.amount % 100000 == 0
    advice: observe
    reason: {en: "Credit payment of 5,000 yuan or more in round thousands, a sign of cash-out.", zh: 信用支付五千元以上的整千金额，疑似套现。}

  - id: listed-prefix
    phase: [pre, in]
    when: facts.bin in [531234, 409876]
    advice: deny
    reason: {en: Card BIN is on our blacklist., zh: 卡 BIN 在本机构的名单内。}
    public_reason: {en: We do not accept this card., zh: 暂不受理该卡。}

  - id: failed-attempts
    phase: [pre, in]
    when: payer.declined_count_10m >= 3
    advice: deny
    reason: {en: Payer had 3 or more declined attempts in 10 minutes., zh: 付款方十分钟内已有三次交易失败。}
    public_reason: {en: Too many attempts. Try again later., zh: 尝试次数过多，请稍后再试。}

  - id: refunds-7-days
    phase: [pre, in]
    when: |
      merchant.count_7d >= 20 && merchant.refund_amount_7d > 0 &&
      merchant.refund_amount_7d * 100 >= merchant.amount_7d * 30
    advice: delay_settlement
    reason: {en: Refunds are 30% or more of the merchant's 7-day volume., zh: 商户 7 天内的退款金额占比达到 30%。}
    public_reason: {en: We are reviewing the merchant's recent payments., zh: 正在核查商户近期的交易。}

  - id: refunds-30-days
    phase: [pre, in]
    when: |
      merchant.count_30d >= 20 && merchant.refund_amount_30d > 0 &&
      merchant.refund_amount_30d * 100 >= merchant.amount_30d * 20
    advice: delay_settlement
    reason: {en: Refunds are 20% or more of the merchant's 30-day volume., zh: 商户 30 天内的退款金额占比达到 20%。}
    public_reason: {en: We are reviewing the merchant's recent payments., zh: 正在核查商户近期的交易。}
