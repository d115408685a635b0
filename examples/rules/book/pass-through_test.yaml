- name: "90% leaves again"
  phase: in
  payment: {amount: 900000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 20m, payment: {amount: 2000000}, subjects: {payer.account: "payer *", payee.account: anna}}
    - {ago: 10m, payment: {amount: 900000}}
  want: {advice: allow, shadow: [pass-through]}
- name: one fen less
  phase: in
  payment: {amount: 899999, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 20m, payment: {amount: 2000000}, subjects: {payer.account: "payer *", payee.account: anna}}
    - {ago: 10m, payment: {amount: 900000}}
  want: {advice: allow, shadow: []}
