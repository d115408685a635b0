- name: four cards
  phase: in
  payment: {amount: 500, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 50m, times: 4, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: [many-cards]}
- name: three cards
  phase: in
  payment: {amount: 500, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 50m, times: 2, subjects: {payer.card: "card *"}}
    - {ago: 9m, times: 5}
  want: {advice: allow, shadow: []}
