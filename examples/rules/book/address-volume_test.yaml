- name: one fen too much
  phase: in
  payment: {amount: 1000001, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 20h, times: 3, payment: {amount: 3000000}, subjects: {payer.account: "payer *", payer.card: "card *"}}
  want: {advice: allow, shadow: [address-volume]}
- name: "exactly 100,000 yuan"
  phase: in
  payment: {amount: 1000000, currency: CNY}
  subjects: {payer.account: anna, payer.card: card, ip: home, payee.merchant: shop}
  earlier:
    - {ago: 20h, times: 3, payment: {amount: 3000000}, subjects: {payer.account: "payer *", payer.card: "card *"}}
  want: {advice: allow, shadow: []}
