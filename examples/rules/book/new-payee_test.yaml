- name: "a stranger, after a stopped try"
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 2d, payment: {amount: 20000}, subjects: {payee.account: landlord}}
    - {ago: 5m, result: stopped}
  want: {advice: allow, shadow: [new-payee]}
- name: the landlord
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 29d, payment: {amount: 20000}}
  want: {advice: allow, shadow: []}
- name: a new member
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  history: 3d
  want: {advice: allow, shadow: []}
