- name: ten payments
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.card: card, payer.email: anna, payee.merchant: shop}
  earlier:
    - {ago: 30m, times: 10, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: [email-velocity]}
- name: nine payments
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.card: card, payer.email: anna, payee.merchant: shop}
  earlier:
    - {ago: 30m, times: 9, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: []}
