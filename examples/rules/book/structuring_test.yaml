- name: the third
  phase: in
  payment: {amount: 4950000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 5h, payment: {amount: 4500000}}
    - {ago: 1h, payment: {amount: 4999900}}
  want: {advice: allow, shadow: [structuring]}
- name: "the second, after a car"
  phase: in
  payment: {amount: 4950000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 5h, payment: {amount: 5000000}}
    - {ago: 1h, payment: {amount: 4800000}}
  want: {advice: allow, shadow: []}
