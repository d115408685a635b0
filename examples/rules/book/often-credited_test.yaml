- name: five credits
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 3h, times: 5, subjects: {payer.account: "payer *", payee.account: anna}}
  want: {advice: allow, shadow: [often-credited]}
- name: "four credits, and five own payments"
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 3h, times: 4, subjects: {payer.account: "payer *", payee.account: anna}}
    - {ago: 2h, times: 5}
  want: {advice: allow, shadow: []}
