- name: one fen too much
  phase: in
  payment: {amount: 5000001, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 170d, payment: {amount: 15000000}}
  want: {advice: allow, shadow: [yearly-limit]}
- name: the rest of the limit
  phase: in
  payment: {amount: 5000000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 171d, payment: {amount: 9000000}}
    - {ago: 170d, payment: {amount: 15000000}}
    - {ago: 3d, payment: {amount: 900000}, result: denied}
  want: {advice: allow, shadow: []}
