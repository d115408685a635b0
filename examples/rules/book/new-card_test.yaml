- name: somebody else's card
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 3d, payment: {amount: 5000}, subjects: {payer.account: "payer *"}}
    - {ago: 2d, payment: {amount: 5000}, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: [new-card]}
- name: an old card
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 89d, payment: {amount: 5000}}
  want: {advice: allow, shadow: []}
- name: no card
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
