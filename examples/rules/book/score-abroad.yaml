# Pattern from Stripe Radar. The thresholds are examples.
# It reads your own facts or lists, so only an own set can have it.
name: score-abroad
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  score: {type: 0..1000, default: -1, meaning: {en: Score of our model, zh: 模型评分}}
  ip_country:
    type: [
      AD, AE, AF, AG, AI, AL, AM, AO, AQ, AR, AS, AT, AU, AW, AX, AZ, BA, BB, BD, BE, BF, BG, BH, BI, BJ,
      BL, BM, BN, BO, BQ, BR, BS, BT, BV, BW, BY, BZ, CA, CC, CD, CF, CG, CH, CI, CK, CL, CM, CN, CO, CR,
      CU, CV, CW, CX, CY, CZ, DE, DJ, DK, DM, DO, DZ, EC, EE, EG, EH, ER, ES, ET, FI, FJ, FK, FM, FO, FR,
      GA, GB, GD, GE, GF, GG, GH, GI, GL, GM, GN, GP, GQ, GR, GS, GT, GU, GW, GY, HK, HM, HN, HR, HT, HU,
      ID, IE, IL, IM, IN, IO, IQ, IR, IS, IT, JE, JM, JO, JP, KE, KG, KH, KI, KM, KN, KP, KR, KW, KY, KZ,
      LA, LB, LC, LI, LK, LR, LS, LT, LU, LV, LY, MA, MC, MD, ME, MF, MG, MH, MK, ML, MM, MN, MO, MP, MQ,
      MR, MS, MT, MU, MV, MW, MX, MY, MZ, NA, NC, NE, NF, NG, NI, NL, "NO", NP, NR, NU, NZ, OM, PA, PE,
      PF, PG, PH, PK, PL, PM, PN, PR, PS, PT, PW, PY, QA, RE, RO, RS, RU, RW, SA, SB, SC, SD, SE, SG, SH,
      SI, SJ, SK, SL, SM, SN, SO, SR, SS, ST, SV, SX, SY, SZ, TC, TD, TF, TG, TH, TJ, TK, TL, TM, TN, TO,
      TR, TT, TV, TW, TZ, UA, UG, UM, US, UY, UZ, VA, VC, VE, VG, VI, VN, VU, WF, WS, YE, YT, ZA, ZM, ZW]
    default: unknown
    meaning: {en: "Country of the IP address, ISO 3166 alpha-2", zh: IP 地址所在国家或地区}
rules:
  - id: score-abroad
    phase: [pre, in]
    when: >-
      facts.score >= 750 && facts.ip_country != "unknown" && payment.payer_country != "" &&
      facts.ip_country != payment.payer_country
    advice: step_up
    mode: shadow
    reason:
      en: "High score, and the IP address is outside the country of the payer's account."
      zh: 评分偏高，且 IP 所在国家与付款账户所在国家不同。
    public_reason: {en: We needed to verify your identity., zh: 需要确认是您本人操作。}
