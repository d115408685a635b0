- name: three payers
  phase: in
  payment: {amount: 1000, currency: CNY}
  subjects: {payer.account: anna, payer.device: phone, payee.account: bob}
  earlier:
    - {ago: 5h, times: 3, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: [one-device]}
- name: one payer at five shops
  phase: in
  payment: {amount: 1000, currency: CNY}
  subjects: {payer.account: anna, payer.device: phone, payee.account: bob}
  earlier:
    - {ago: 5h, times: 5, subjects: {payee.account: "payee *"}}
  want: {advice: allow, shadow: []}
