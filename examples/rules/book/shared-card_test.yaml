- name: three accounts
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 6d, times: 3, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: [shared-card]}
- name: two accounts
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 6d, subjects: {payer.account: "payer *"}}
    - {ago: 2d, times: 5}
  want: {advice: allow, shadow: []}
