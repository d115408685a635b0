- name: aged 17
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  facts: {payer_age: 17}
  want: {advice: allow, shadow: [minor]}
- name: aged 18
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  facts: {payer_age: 18}
  want: {advice: allow, shadow: []}
- name: age unknown
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
