- name: first paid six days ago
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 6d, payment: {amount: 3000}, subjects: {payer.account: "payer *"}}
  want: {advice: allow, shadow: [young-payee]}
- name: never paid
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: [young-payee]}
- name: first paid eight days ago
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  earlier:
    - {ago: 8d, payment: {amount: 3000}, subjects: {payer.account: "payer *"}}
    - {ago: 1d, payment: {amount: 3000}}
  want: {advice: allow, shadow: []}
- name: a new member
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  history: 30d
  want: {advice: allow, shadow: []}
