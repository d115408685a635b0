- name: "8 of 10"
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 5h, times: 8, payment: {amount: 90000}, subjects: {payer.card: "card *"}, facts: {funding: credit}}
    - {ago: 4h, times: 2, payment: {amount: 90000}, subjects: {payer.card: "card *"}, facts: {funding: debit}}
  want: {advice: allow, shadow: [credit-share]}
- name: "7 of 10"
  phase: in
  payment: {amount: 500000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 5h, times: 7, payment: {amount: 90000}, subjects: {payer.card: "card *"}, facts: {funding: credit}}
    - {ago: 4h, times: 3, payment: {amount: 90000}, subjects: {payer.card: "card *"}}
  want: {advice: allow, shadow: []}
