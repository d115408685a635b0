- name: "ten in a day, and 99 in a month"
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 10d, times: 89}
    - {ago: 2h, times: 10}
  want: {advice: allow, shadow: [busier-day]}
- name: "ten in a day, and 100 in a month"
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 10d, times: 90}
    - {ago: 2h, times: 10}
  want: {advice: allow, shadow: []}
- name: a new member
  phase: in
  payment: {amount: 5000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  history: 3d
  earlier:
    - {ago: 2h, times: 10}
  want: {advice: allow, shadow: []}
