- name: after four minutes
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 4m, payment: {amount: 2000}}
  want: {advice: allow, shadow: [quick-repeat]}
- name: after five minutes
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 5m, payment: {amount: 2000}}
  want: {advice: allow, shadow: []}
