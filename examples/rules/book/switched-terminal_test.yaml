- name: two merchants
  phase: in
  payment: {amount: 90000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop, payee.terminal: till}
  earlier:
    - {ago: 6d, subjects: {payee.merchant: another}}
    - {ago: 2d}
  want: {advice: allow, shadow: [switched-terminal]}
- name: it was sold eight days ago
  phase: in
  payment: {amount: 90000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop, payee.terminal: till}
  earlier:
    - {ago: 8d, subjects: {payee.merchant: another}}
    - {ago: 2d, times: 5, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: []}
