- name: after 2 yuan
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 30m, payment: {amount: 8000}}
    - {ago: 10m, payment: {amount: 200}}
  want: {advice: allow, shadow: [probe]}
- name: after 2.01 yuan
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 61m, payment: {amount: 100}}
    - {ago: 10m, payment: {amount: 201}}
  want: {advice: allow, shadow: []}
