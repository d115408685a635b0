- name: somebody else's device
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payer.device: phone, payee.account: bob}
  earlier:
    - {ago: 3d, payment: {amount: 5000}, subjects: {payer.account: "payer *"}}
    - {ago: 2d, payment: {amount: 5000}, subjects: {payer.device: tablet}}
  want: {advice: allow, shadow: [new-device]}
- name: an old device
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payer.device: phone, payee.account: bob}
  earlier:
    - {ago: 89d, payment: {amount: 5000}}
  want: {advice: allow, shadow: []}
