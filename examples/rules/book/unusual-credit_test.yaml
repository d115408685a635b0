- name: ten times the usual amount
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9d, times: 5, payment: {amount: 8000}}
    - {ago: 8d, times: 5, payment: {amount: 12000}}
  want: {advice: allow, shadow: [unusual-credit]}
- name: a little more than usual
  phase: in
  payment: {amount: 13000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9d, times: 5, payment: {amount: 8000}}
    - {ago: 8d, times: 5, payment: {amount: 12000}}
  want: {advice: allow, shadow: []}
- name: too few earlier payments
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9d, times: 5, payment: {amount: 8000}}
    - {ago: 8d, times: 4, payment: {amount: 12000}}
  want: {advice: allow, shadow: []}
