- name: the sixth credit
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 23h, times: 5, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: [many-credits]}
- name: the fifth credit in 24 hours
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 25h}
    - {ago: 23h, times: 4, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: []}
