- name: "a jeweler at 06:59"
  phase: in
  payment: {amount: 200000, currency: CNY, mcc: "5944", time: "2026-06-20T06:59:00+08:00"}
  subjects: {payer.card: card, payee.merchant: shop}
  want: {advice: allow, shadow: [closed-hours]}
- name: "a jeweler at 07:00"
  phase: in
  payment: {amount: 200000, currency: CNY, mcc: "5944", time: "2026-06-20T07:00:00+08:00"}
  subjects: {payer.card: card, payee.merchant: shop}
  want: {advice: allow, shadow: []}
