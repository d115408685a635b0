- name: one fen too much
  phase: in
  payment: {amount: 2000001, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 19d, payment: {amount: 3000000}}
  want: {advice: allow, shadow: [monthly-limit]}
- name: the rest of the limit
  phase: in
  payment: {amount: 2000000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 20d, payment: {amount: 4000000}}
    - {ago: 19d, payment: {amount: 3000000}}
    - {ago: 3d, payment: {amount: 900000}, result: declined}
  want: {advice: allow, shadow: []}
