- name: ten large refunds
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 60d, times: 10, payment: {amount: 500000}, subjects: {payer.card: "card *"}, result: refunded}
  want: {advice: allow, shadow: [large-refunds]}
- name: many small refunds
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 60d, times: 20, payment: {amount: 400000}, subjects: {payer.card: "card *"}, result: refunded}
  want: {advice: allow, shadow: []}
