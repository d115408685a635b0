- name: three frauds in 200 payments
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 200, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 2, subjects: {payer.card: "card *"}, result: fraud}
    - {ago: 5d, times: 1, subjects: {payer.card: "card *"}, result: charged_back}
  want: {advice: allow, shadow: [fraud-ratio]}
- name: three frauds in 400 payments
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 400, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 3, subjects: {payer.card: "card *"}, result: fraud}
  want: {advice: allow, shadow: []}
