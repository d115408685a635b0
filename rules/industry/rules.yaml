# The starter rule set. Amounts are in minor units (fen), so each amount condition also tests the currency.
# Codes are the risk types of the Payment & Clearing Association of China (PCAC). Codes for persons start at 1001.
# If a rule depends on a listing, the network's policy caps its advice (see risknet policy show).
#
# All rules run in the pre phase, because many institutions check payments only before authorization.
# That decision must therefore also include advice that applies later, such as delay_settlement.
# No rule stops a payment based only on velocity counters or spending habits, because the right thresholds vary by institution.
# To find yours from your payment history, run risknet rules suggest.
# A watch listing never stops a payment. The facts "listed", "level" and "codes" include watch listings,
# so a rule that can stop a payment because of a listing also tests "black" or "hint".
name: industry-starter
utc_offset: "+08:00"
# The advice to return if a rule fails at run time. It must not be allow.
on_error: {pre: step_up, in: step_up, post: observe}

rules:
  # -- the payee ------------------------------------------------------------

  - id: payee-black-grave
    phase: [pre, in]
    when: payee.black && payee.level == 1 && !payee.victim
    advice: deny
    reason:
      en: Payee is blacklisted at the highest risk level.
      zh: 收款方在黑名单内，风险等级一级。
    public_reason:
      en: Risk information is on record for the payee.
      zh: 收款方存在风险信息记录。

  - id: payee-corroborated
    phase: [pre, in]
    when: payee.black && payee.origins >= 2 && !payee.victim
    advice: hold_funds
    reason:
      en: Payee is blacklisted and was reported by two or more independent sources.
      zh: 至少两个独立来源将收款方列入黑名单。
    public_reason:
      en: Risk information is on record for the payee.
      zh: 收款方存在风险信息记录。

  - id: payee-gambling
    phase: [pre, in]
    when: >-
      (42 in payee.codes || 43 in payee.codes || 46 in payee.codes || 47 in payee.codes ||
      1027 in payee.codes || 1029 in payee.codes || 1030 in payee.codes) &&
      (payee.black || payee.hint) && !payee.victim
    advice: deny
    code: 46
    reason:
      en: Payee is listed for gambling or for transferring gambling funds.
      zh: 收款方涉及赌博、跨境赌博或其资金中转。
    public_reason:
      en: Risk information is on record for the payee.
      zh: 收款方存在风险信息记录。

  - id: payee-cash-out
    phase: [pre, in, post]
    when: >-
      (02 in payee.codes || 1012 in payee.codes) && (payee.black || payee.hint) && !payee.victim &&
      payment.currency == "CNY" && payment.amount >= 100000
    advice: delay_settlement
    code: 02
    reason:
      en: Payment of 1,000 yuan or more to a payee listed for credit card cash-out.
      zh: 向涉嫌套现的收款方支付 1,000 元及以上。
    public_reason:
      en: Risk information is on record for the payee.
      zh: 收款方存在风险信息记录。

  - id: payee-hint
    phase: [pre, in]
    when: payee.hint && !payee.black && !payee.victim
    advice: step_up
    reason:
      en: Payee is on the hint list. Verify the payer first.
      zh: 收款方有风险提示信息，须先核验付款方。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: any-watch
    phase: [pre, in, post]
    when: any.watch && !any.black && !any.hint
    advice: observe
    reason:
      en: A party or identifier in this payment is on the watch list.
      zh: 交易主体在观察名单内。

  # -- the payer ------------------------------------------------------------

  - id: payer-mule
    phase: [pre, in]
    when: >-
      (04 in payer.codes || 05 in payer.codes || 29 in payer.codes ||
      1013 in payer.codes || 1014 in payer.codes) && (payer.black || payer.hint) && !payer.victim
    advice: hold_funds
    code: 04
    reason:
      en: Payer is listed for money mule activity, account trading or money laundering.
      zh: 付款方涉嫌协助转移赃款、买卖账户或洗钱。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  - id: victim-warned
    phase: [pre, in]
    when: payer.victim || person.victim || account.victim || phone.victim
    advice: step_up
    reason:
      en: Payer is protected as a fraud victim. Warn and verify the payer before proceeding.
      zh: 付款方属受害人保护对象，须提醒并核实后再支付。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  # -- amount by merchant category and channel ------------------------------

  - id: quasi-cash-large
    phase: [pre, in]
    when: >-
      payment.mcc in ["6010", "6011", "6012", "6051", "6211", "6540"] &&
      payment.currency == "CNY" && payment.amount >= 5000000
    advice: step_up
    reason:
      en: Payment of 50,000 yuan or more at a quasi-cash merchant.
      zh: 类现金类商户单笔 50,000 元及以上。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: betting-category
    phase: [pre, in]
    when: payment.mcc in ["7800", "7801", "7802", "7995"] && payment.country == "CN"
    advice: deny
    code: 46
    reason:
      en: Payment at a gambling merchant in mainland China, where such payments are illegal.
      zh: 境内受理博彩类商户类别码交易。
    public_reason:
      en: This type of payment is not supported.
      zh: 不支持此类交易。

  - id: jewellery-round-large
    phase: [pre, in]
    when: >-
      payment.mcc in ["5094", "5944"] && payment.currency == "CNY" &&
      payment.amount >= 2000000 && payment.amount % 100000 == 0
    advice: observe
    code: 02
    reason:
      en: Large round amount at a jewelry merchant, a common sign of credit card cash-out.
      zh: 珠宝类商户大额整数交易，疑似套现。

  - id: static-code-limit
    phase: [pre, in]
    when: >-
      payment.channel == "qr_static" && payment.currency == "CNY" &&
      payment.amount > 50000
    advice: limit
    limit: "50000"
    reason:
      en: Static QR payment over 500 yuan.
      zh: 静态条码支付超过 500 元。
    public_reason:
      en: The amount exceeds the limit for static QR code payments.
      zh: 交易金额超过静态条码支付限额。

  - id: online-listed-address
    phase: [pre, in]
    when: >-
      payment.channel in ["app", "web", "mini_program"] &&
      (ip.black || ip.hint || device.black || device.hint || email.black || email.hint ||
      domain.black || domain.hint || url.black || url.hint)
    advice: step_up
    reason:
      en: Online payment with a listed IP address, device, email address, domain or URL.
      zh: 线上交易的 IP、设备、邮箱、域名或网址在名单内。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: unusual-amount
    phase: [pre, in]
    when: payer.habit_payments >= 10 && payer.excess > 400
    advice: step_up
    mode: shadow
    reason:
      en: Amount is more than 4 standard deviations above the payer's average at this institution.
      zh: 付款金额明显超出其在本机构的交易习惯。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  # -- time -----------------------------------------------------------------

  - id: night-large
    phase: [pre, in]
    when: >-
      payment.hour >= 0 && payment.hour < 6 &&
      payment.currency == "CNY" && payment.amount >= 2000000
    advice: step_up
    reason:
      en: Payment of 20,000 yuan or more between midnight and 6 a.m.
      zh: 零时至六时单笔 20,000 元及以上。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: night-listed
    phase: [pre, in]
    when: >-
      (payment.hour >= 23 || payment.hour >= 0 && payment.hour < 6) &&
      (any.black || any.hint) && any.level in [1, 2]
    advice: limit
    reason:
      en: Nighttime payment involving a party or identifier listed at risk level 1 or 2.
      zh: 夜间交易涉及一、二级风险主体。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  # -- cross-border payments ------------------------------------------------

  - id: cross-border-large
    phase: [pre, in]
    when: >-
      payment.country != "" && payment.payer_country != "" &&
      payment.country != payment.payer_country &&
      (payment.currency == "CNY" && payment.amount >= 5000000 ||
      payment.currency in ["USD", "EUR"] && payment.amount >= 700000)
    advice: step_up
    code: 41
    reason:
      en: Large cross-border payment.
      zh: 跨境大额交易。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: inbound-wallet-listed
    phase: [pre, in]
    when: >-
      payment.scene == "inbound" && payment.country == "CN" && payment.payer_country != "CN" &&
      (wallet.black || wallet.hint || payer.black || payer.hint || payee.black || payee.hint)
    advice: hold_funds
    reason:
      en: Foreign wallet payment in China involving a listed wallet, payer or payee.
      zh: 外包内用交易涉及名单内钱包、付款方或收款方。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  - id: outbound-gambling
    phase: [pre, in]
    when: >-
      payment.scene == "outbound" && payment.payer_country == "CN" && payment.country != "CN" &&
      ((42 in any.codes || 43 in any.codes || 1027 in any.codes || 1029 in any.codes || 1030 in any.codes) &&
      (any.black || any.hint) || payment.mcc in ["7801", "7802", "7995"])
    advice: deny
    code: 42
    reason:
      en: Chinese wallet used for gambling abroad.
      zh: 内包外用交易涉及跨境赌博。
    public_reason:
      en: This type of payment is not supported.
      zh: 不支持此类交易。

  - id: exchange-fraud
    phase: [pre, in, post]
    when: >-
      payment.country != payment.payer_country && (any.black || any.hint) &&
      any.codes.exists(code, code >= 30 && code <= 32)
    advice: delay_settlement
    code: 32
    reason:
      en: Cross-border payment involving a party listed for foreign-exchange violations.
      zh: 跨境交易主体涉嫌套汇、逃汇或骗汇。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  # -- mini-programs, e-CNY, agents ------------------------------------------

  - id: mini-program-funds
    phase: [pre, in, post]
    when: >-
      payment.channel == "mini_program" &&
      (mini_program.black || mini_program.hint || merchant.black || merchant.hint ||
      09 in payee.codes && (payee.black || payee.hint))
    advice: delay_settlement
    code: 09
    reason:
      en: Mini-program merchant is listed. The acquirer should delay settlement.
      zh: 风险小程序商户：建议收单机构延迟结算，防止卷款跑路。
    public_reason:
      en: Risk information is on record for the payee.
      zh: 收款方存在风险信息记录。

  - id: ecny-large-listed
    phase: [pre, in]
    when: >-
      payment.channel == "ecny" && payment.currency == "CNY" && payment.amount >= 500000 &&
      (wallet.black || wallet.hint || payee.black || payee.hint)
    advice: hold_funds
    reason:
      en: Payment of 5,000 yuan or more in e-CNY involving a listed wallet or payee.
      zh: 数字人民币交易 5,000 元及以上涉及名单内钱包或收款方。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  - id: agent-struck-off
    phase: [pre, in, post]
    when: agent.black || agent.hint && (17 in agent.codes || 24 in agent.codes)
    advice: delay_settlement
    code: 17
    reason:
      en: Merchant's outsourced service provider is listed.
      zh: 商户的外包服务机构在名单内。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。

  # -- in shadow mode --------------------------------------------------------

  - id: unusual-amount-after-sign
    phase: [pre, in]
    when: payer.signs_7d >= 1 && payer.habit_payments >= 10 && payer.excess > 250
    advice: step_up
    mode: shadow
    reason:
      en: Unusual amount from a payer with another suspicious payment in the last 7 days.
      zh: 付款金额超出交易习惯，且该付款方近日有可疑交易。
    public_reason:
      en: For your security, this payment required additional identity verification.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: app-not-open
    phase: [pre, in]
    when: >-
      payment.channel == "app" && merchant.present && payment.products_in_use &&
      !payment.products.contains("app")
    advice: deny
    mode: shadow
    reason:
      en: Merchant's acquirer is not enabled for in-app payments.
      zh: 商户的收单机构尚未开通 App 支付。
    public_reason:
      en: This payment method is not available at this merchant.
      zh: 该商户暂不支持此支付方式。

  - id: terminal-moved
    phase: [pre, in, post]
    when: >-
      (11 in terminal.codes || 45 in terminal.codes) && (terminal.black || terminal.hint) &&
      payment.country != "CN"
    advice: hold_funds
    code: 11
    mode: shadow
    reason:
      en: Terminal listed for relocation or illegal use is being used abroad.
      zh: 移机终端在境外使用。
    public_reason:
      en: Risk information is on record for a party to this payment.
      zh: 交易相关方存在风险信息记录。
