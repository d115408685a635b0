- name: one fen too much
  phase: in
  payment: {amount: 200001, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 11h, payment: {amount: 300000}}
  want: {advice: allow, shadow: [daily-limit]}
- name: the rest of the limit
  phase: in
  payment: {amount: 200000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 13h, payment: {amount: 400000}}
    - {ago: 11h, payment: {amount: 300000}}
    - {ago: 1h, payment: {amount: 90000}, result: declined}
  want: {advice: allow, shadow: []}
