- name: "1.5 times the rent, tried twice"
  phase: in
  payment: {amount: 600000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 70d, payment: {amount: 400000}}
    - {ago: 5m, result: stopped}
  want: {advice: allow, shadow: [largest]}
- name: one fen less
  phase: in
  payment: {amount: 599999, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 70d, payment: {amount: 400000}}
    - {ago: 2d, payment: {amount: 8000}}
  want: {advice: allow, shadow: []}
- name: a new payer
  phase: in
  payment: {amount: 600000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
