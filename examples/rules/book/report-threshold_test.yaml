- name: at the threshold
  phase: in
  payment: {amount: 5000000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: [report-threshold]}
- name: one fen less
  phase: in
  payment: {amount: 4999999, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
