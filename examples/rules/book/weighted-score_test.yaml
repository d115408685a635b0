- name: "large and frequent: 70 points"
  phase: in
  payment: {amount: 1000000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 30m, times: 5, payment: {amount: 1000}}
  want: {advice: allow, shadow: [weighted-score]}
- name: "large, to a popular payee: 60 points"
  phase: in
  payment: {amount: 1000000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 3h, times: 10, payment: {amount: 1000}, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: []}
