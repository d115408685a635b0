- name: both
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payer.email: anna, payee.merchant: shop}
  lists: {email: [disposable]}
  facts: {funding: prepaid}
  want: {advice: allow, shadow: [disposable-prepaid]}
- name: a debit card
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payer.email: anna, payee.merchant: shop}
  lists: {email: [disposable]}
  facts: {funding: debit}
  want: {advice: allow, shadow: []}
