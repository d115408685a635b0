- name: one fen too much
  phase: in
  payment: {amount: 20001, currency: CNY, channel: qr_static}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 3h, payment: {amount: 30000}}
  want: {advice: allow, shadow: [static-code-daily]}
- name: the rest of the limit
  phase: in
  payment: {amount: 20000, currency: CNY, channel: qr_static}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 3h, payment: {amount: 30000}}
    - {ago: 2h, payment: {amount: 90000, channel: app}}
  want: {advice: allow, shadow: []}
