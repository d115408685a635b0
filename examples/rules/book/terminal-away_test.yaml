- name: another city
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {terminal_city: 4403, registered_city: 4401}
  want: {advice: allow, shadow: [terminal-away]}
- name: its own city
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {terminal_city: 4401, registered_city: 4401}
  want: {advice: allow, shadow: []}
- name: location unknown
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  facts: {registered_city: 4401}
  want: {advice: allow, shadow: []}
