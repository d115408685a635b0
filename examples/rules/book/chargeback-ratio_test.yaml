- name: "2 of 100"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 9d, times: 98}
    - {ago: 5d, times: 2, result: charged_back}
  want: {advice: allow, shadow: [chargeback-ratio]}
- name: "1 of 100"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 9d, times: 99}
    - {ago: 5d, result: charged_back}
  want: {advice: allow, shadow: []}
