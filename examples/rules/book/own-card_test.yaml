- name: the owner's card
  phase: in
  payment: {amount: 100000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {own_card: true}
  want: {advice: allow, shadow: [own-card]}
- name: one fen less
  phase: in
  payment: {amount: 99999, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {own_card: true}
  want: {advice: allow, shadow: []}
