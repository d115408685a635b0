- name: a basic account may pay the rest of its daily limit
  phase: in
  payment: {amount: 500000, currency: CNY}
  facts: {kyc: basic}
  seen: {payer: {paid_amount_today: 700000}}
  want: {advice: limit, rules: [daily-limit], limit: 300000}
