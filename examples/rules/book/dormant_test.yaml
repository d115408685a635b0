- name: "idle for 91 days, apart from a stopped try"
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 91d, payment: {amount: 3000}}
    - {ago: 5m, result: stopped}
  want: {advice: allow, shadow: [dormant]}
- name: idle for 89 days
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 170d, payment: {amount: 3000}}
    - {ago: 89d, payment: {amount: 3000}}
  want: {advice: allow, shadow: []}
- name: a new payer
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
