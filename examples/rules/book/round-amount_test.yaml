- name: "11,000 yuan"
  phase: in
  payment: {amount: 1100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: [round-amount]}
- name: "11,500 yuan"
  phase: in
  payment: {amount: 1150000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
