- name: three accounts
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.person: anna, payer.account: first, payee.account: bob}
  earlier:
    - {ago: 29d, times: 3, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: [many-accounts]}
- name: "two accounts, used often"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.person: anna, payer.account: first, payee.account: bob}
  earlier:
    - {ago: 20d, times: 5}
    - {ago: 9d, times: 5, subjects: {payer.account: second}}
  want: {advice: allow, shadow: []}
