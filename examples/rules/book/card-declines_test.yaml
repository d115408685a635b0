- name: three declines
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 30m, times: 3, result: declined}
  want: {advice: allow, shadow: [card-declines]}
- name: two declines
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 30m, times: 2, result: declined}
    - {ago: 20m, result: approved}
  want: {advice: allow, shadow: []}
