- name: five payers
  phase: in
  payment: {amount: 700000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9h, times: 5, payment: {amount: 150000}, subjects: {payer.account: "payer *", payee.account: anna}}
  want: {advice: allow, shadow: [gather]}
- name: five payments from one payer
  phase: in
  payment: {amount: 700000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9h, times: 5, payment: {amount: 150000}, subjects: {payer.account: employer, payee.account: anna}}
  want: {advice: allow, shadow: []}
