- name: "7 of 20 refunded"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 3d, times: 13}
    - {ago: 2d, times: 7, result: refunded}
  want: {advice: allow, shadow: [refund-ratio]}
- name: "6 of 20 refunded"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 3d, times: 14}
    - {ago: 2d, times: 6, result: refunded}
  want: {advice: allow, shadow: []}
