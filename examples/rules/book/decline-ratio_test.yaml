- name: a third was declined
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 100, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 50, subjects: {payer.card: "card *"}, result: declined}
  want: {advice: allow, shadow: [decline-ratio]}
- name: a sixth was declined
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 250, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 50, subjects: {payer.card: "card *"}, result: declined}
  want: {advice: allow, shadow: []}
