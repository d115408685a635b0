- name: the third swipe
  phase: in
  payment: {amount: 300000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 3h, times: 2}
  want: {advice: allow, shadow: [same-shop]}
- name: "the second, after other shops"
  phase: in
  payment: {amount: 300000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 3h}
    - {ago: 2h, times: 2, subjects: {payee.merchant: another}}
  want: {advice: allow, shadow: []}
