- name: twenty cards
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {bin: 622202}
  earlier:
    - {ago: 30m, times: 20, subjects: {payer.card: "card *"}, result: declined}
  want: {advice: allow, shadow: [bin-attack]}
- name: one card twenty times
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {bin: 622202}
  earlier:
    - {ago: 30m, times: 20, result: declined}
  want: {advice: allow, shadow: []}
- name: cards of another BIN
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {bin: 622202}
  earlier:
    - {ago: 30m, times: 20, subjects: {payer.card: "card *"}, result: declined, facts: {bin: 622848}}
  want: {advice: allow, shadow: []}
