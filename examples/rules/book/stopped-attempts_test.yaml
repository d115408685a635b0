- name: three stops
  phase: in
  payment: {amount: 20000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 30m, times: 2, result: denied}
    - {ago: 9m, result: stopped}
  want: {advice: allow, shadow: [stopped-attempts]}
- name: two stops and a decline
  phase: in
  payment: {amount: 20000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 30m, times: 2, result: denied}
    - {ago: 9m, result: declined}
  want: {advice: allow, shadow: []}
