# The starter rule set. Amounts are minor units (fen) and are guarded by the
# currency. Codes are the risk types of the Payment & Clearing
# Association of China (PCAC); those of persons begin at 1001. A rule that asks for a listing advises no more than
# the network's policy lets the listings bear: see risknet policy show.
# All rules run in phase pre: many institutions ask only then, before the authorization.
# Also advice that is for later, such as delay_settlement, has to reach them with that answer.
# No rule stops a payment on counters or habits alone: such thresholds differ between institutions.
# risknet rules suggest finds them in an institution's own history.
# A watch listing only observes. The facts listed, level and codes include watch listings,
# so a rule that can stop a payment because of a listing also asks for black or hint.
name: industry-starter
utc_offset: "+08:00"
# What a rule advises that fails at run time. Never allow.
on_error: {pre: step_up, in: step_up, post: observe}

rules:
  # -- the payee ------------------------------------------------------------

  - id: payee-black-grave
    phase: [pre, in]
    when: payee.black && payee.level == 1 && !payee.victim
    advice: deny
    reason:
      en: The payee is on a black list at the gravest level.
      zh: 收款方在黑名单内，风险等级一级。
    public_reason:
      en: Risk information about the payee is on record.
      zh: 收款方存在风险信息记录。

  - id: payee-corroborated
    phase: [pre, in]
    when: payee.black && payee.origins >= 2 && !payee.victim
    advice: hold_funds
    reason:
      en: At least two independent origins speak of the payee.
      zh: 至少两个独立来源将收款方列入黑名单。
    public_reason:
      en: Risk information about the payee is on record.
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
      en: The payee is listed for gambling or for moving gambling money.
      zh: 收款方涉及赌博、跨境赌博或其资金中转。
    public_reason:
      en: Risk information about the payee is on record.
      zh: 收款方存在风险信息记录。

  - id: payee-cash-out
    phase: [pre, in, post]
    when: >-
      (02 in payee.codes || 1012 in payee.codes) && (payee.black || payee.hint) && !payee.victim &&
      payment.currency == "CNY" && payment.amount >= 100000
    advice: delay_settlement
    code: 02
    reason:
      en: A payment of 1,000 yuan or more to a payee that is listed for cashing out.
      zh: 向涉嫌套现的收款方支付 1,000 元及以上。
    public_reason:
      en: Risk information about the payee is on record.
      zh: 收款方存在风险信息记录。

  - id: payee-hint
    phase: [pre, in]
    when: payee.hint && !payee.black && !payee.victim
    advice: step_up
    reason:
      en: A risk hint names the payee; verify the payer first.
      zh: 收款方有风险提示信息，须先核验付款方。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: any-watch
    phase: [pre, in, post]
    when: any.watch && !any.black && !any.hint
    advice: observe
    reason:
      en: A subject of the payment is on a watch list.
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
      en: The payer is listed as a money mule, for selling accounts or for money laundering.
      zh: 付款方涉嫌协助转移赃款、买卖账户或洗钱。
    public_reason:
      en: Risk information about a party to the payment is on record.
      zh: 交易相关方存在风险信息记录。

  - id: victim-warned
    phase: [pre, in]
    when: payer.victim || person.victim || account.victim || phone.victim
    advice: step_up
    reason:
      en: The payer is protected as a victim of fraud; warn and verify before the payment goes on.
      zh: 付款方属受害人保护对象，须提醒并核实后再支付。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  # -- amount by merchant category and channel ------------------------------

  - id: quasi-cash-large
    phase: [pre, in]
    when: >-
      payment.mcc in ["6010", "6011", "6012", "6051", "6211", "6540"] &&
      payment.currency == "CNY" && payment.amount >= 5000000
    advice: step_up
    reason:
      en: 50,000 yuan or more at a merchant that sells money or what is close to it.
      zh: 类现金类商户单笔 50,000 元及以上。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: betting-category
    phase: [pre, in]
    when: payment.mcc in ["7800", "7801", "7802", "7995"] && payment.country == "CN"
    advice: deny
    code: 46
    reason:
      en: A betting category, accepted where betting by such means is not lawful.
      zh: 境内受理博彩类商户类别码交易。
    public_reason:
      en: Payments of this kind are not supported.
      zh: 不支持此类交易。

  - id: jewellery-round-large
    phase: [pre, in]
    when: >-
      payment.mcc in ["5094", "5944"] && payment.currency == "CNY" &&
      payment.amount >= 2000000 && payment.amount % 100000 == 0
    advice: observe
    code: 02
    reason:
      en: A large round amount for jewellery, a common way to cash out a credit card.
      zh: 珠宝类商户大额整数交易，疑似套现。

  - id: static-code-limit
    phase: [pre, in]
    when: >-
      payment.channel == "qr_static" && payment.currency == "CNY" &&
      payment.amount > 50000
    advice: limit
    reason:
      en: More than 500 yuan on a printed code.
      zh: 静态条码支付超过 500 元。
    public_reason:
      en: The amount is above the limit for a printed payment code.
      zh: 交易金额超过静态条码支付限额。

  - id: online-listed-address
    phase: [pre, in]
    when: >-
      payment.channel in ["app", "web", "mini_program"] &&
      (ip.black || ip.hint || device.black || device.hint || email.black || email.hint ||
      domain.black || domain.hint || url.black || url.hint)
    advice: step_up
    reason:
      en: An online payment from an address, device, mailbox or site that is listed.
      zh: 线上交易的 IP、设备、邮箱、域名或网址在名单内。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: unusual-amount
    phase: [pre, in]
    when: payer.habit_payments >= 10 && payer.excess > 400
    advice: step_up
    mode: shadow
    reason:
      en: More than four times the usual spread above what the payer pays at this institution.
      zh: 付款金额明显超出其在本机构的交易习惯。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  # -- time -----------------------------------------------------------------

  - id: night-large
    phase: [pre, in]
    when: >-
      payment.hour >= 0 && payment.hour < 6 &&
      payment.currency == "CNY" && payment.amount >= 2000000
    advice: step_up
    reason:
      en: 20,000 yuan or more between midnight and six.
      zh: 零时至六时单笔 20,000 元及以上。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: night-listed
    phase: [pre, in]
    when: >-
      (payment.hour >= 23 || payment.hour >= 0 && payment.hour < 6) &&
      (any.black || any.hint) && any.level in [1, 2]
    advice: limit
    reason:
      en: A listed subject of level one or two pays or is paid at night.
      zh: 夜间交易涉及一、二级风险主体。
    public_reason:
      en: Risk information about a party to the payment is on record.
      zh: 交易相关方存在风险信息记录。

  # -- across the border ----------------------------------------------------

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
      en: A large payment across the border.
      zh: 跨境大额交易。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: inbound-wallet-listed
    phase: [pre, in]
    when: >-
      payment.scene == "inbound" && payment.country == "CN" && payment.payer_country != "CN" &&
      (wallet.black || wallet.hint || payer.black || payer.hint || payee.black || payee.hint)
    advice: hold_funds
    reason:
      en: A foreign wallet used in China, with a listed wallet, payer or payee.
      zh: 外包内用交易涉及名单内钱包、付款方或收款方。
    public_reason:
      en: Risk information about a party to the payment is on record.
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
      en: A Chinese wallet used abroad for gambling.
      zh: 内包外用交易涉及跨境赌博。
    public_reason:
      en: Payments of this kind are not supported.
      zh: 不支持此类交易。

  - id: exchange-fraud
    phase: [pre, in, post]
    when: >-
      payment.country != payment.payer_country && (any.black || any.hint) &&
      any.codes.exists(code, code >= 30 && code <= 32)
    advice: delay_settlement
    code: 32
    reason:
      en: A payment across the border by a subject that is listed for evading exchange control.
      zh: 跨境交易主体涉嫌套汇、逃汇或骗汇。
    public_reason:
      en: Risk information about a party to the payment is on record.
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
      en: A listed mini-program merchant; its acquirer is advised to settle later.
      zh: 风险小程序商户：建议收单机构延迟结算，防止卷款跑路。
    public_reason:
      en: Risk information about the payee is on record.
      zh: 收款方存在风险信息记录。

  - id: ecny-large-listed
    phase: [pre, in]
    when: >-
      payment.channel == "ecny" && payment.currency == "CNY" && payment.amount >= 500000 &&
      (wallet.black || wallet.hint || payee.black || payee.hint)
    advice: hold_funds
    reason:
      en: 5,000 yuan or more of e-CNY to or from a listed wallet or payee.
      zh: 数字人民币交易 5,000 元及以上涉及名单内钱包或收款方。
    public_reason:
      en: Risk information about a party to the payment is on record.
      zh: 交易相关方存在风险信息记录。

  - id: agent-struck-off
    phase: [pre, in, post]
    when: agent.black || agent.hint && (17 in agent.codes || 24 in agent.codes)
    advice: delay_settlement
    code: 17
    reason:
      en: The outsourcing institution behind the merchant is listed.
      zh: 商户的外包服务机构在名单内。
    public_reason:
      en: Risk information about a party to the payment is on record.
      zh: 交易相关方存在风险信息记录。

  # -- on trial --------------------------------------------------------------

  - id: unusual-amount-after-sign
    phase: [pre, in]
    when: payer.signs_7d >= 1 && payer.habit_payments >= 10 && payer.excess > 250
    advice: step_up
    mode: shadow
    reason:
      en: An unusual amount, and another payment of this payer was suspicious in the last days.
      zh: 付款金额超出交易习惯，且该付款方近日有可疑交易。
    public_reason:
      en: For your safety, this payment needed a further identity check.
      zh: 为保障资金安全，该笔交易需要进一步核实身份。

  - id: app-not-open
    phase: [pre, in]
    when: >-
      payment.channel == "app" && merchant.present && payment.products_in_use &&
      !payment.products.contains("app")
    advice: deny
    mode: shadow
    reason:
      en: App payment is not open to the acquirer of the merchant.
      zh: 商户的收单机构尚未开通 App 支付。
    public_reason:
      en: This way of paying is not available at this merchant.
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
      en: A terminal listed as moved is used abroad.
      zh: 移机终端在境外使用。
    public_reason:
      en: Risk information about a party to the payment is on record.
      zh: 交易相关方存在风险信息记录。
