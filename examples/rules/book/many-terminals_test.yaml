- name: four terminals of one merchant
  phase: in
  payment: {amount: 90000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop, payee.terminal: till}
  earlier:
    - {ago: 50m, times: 4, subjects: {payee.terminal: "till *"}}
  want: {advice: allow, shadow: [many-terminals]}
- name: three terminals
  phase: in
  payment: {amount: 90000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop, payee.terminal: till}
  earlier:
    - {ago: 50m, times: 2, subjects: {payee.terminal: "till *"}}
    - {ago: 9m, times: 3}
  want: {advice: allow, shadow: []}
