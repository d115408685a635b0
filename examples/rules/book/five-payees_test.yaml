- name: five payees
  phase: in
  payment: {amount: 30000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 7h, times: 5, subjects: {payee.account: "payee *"}}
  want: {advice: allow, shadow: [five-payees]}
- name: one of them nine hours ago
  phase: in
  payment: {amount: 30000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 9h, subjects: {payee.account: "payee *"}}
    - {ago: 7h, times: 4, subjects: {payee.account: "payee *"}}
  want: {advice: allow, shadow: []}
