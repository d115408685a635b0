- name: five chargebacks
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 200, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 5, subjects: {payer.card: "card *"}, result: charged_back}
  want: {advice: allow, shadow: [monthly-chargebacks]}
- name: frauds without a chargeback
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 200, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 5d, times: 4, subjects: {payer.card: "card *"}, result: charged_back}
    - {ago: 5d, times: 3, subjects: {payer.card: "card *"}, result: fraud}
  want: {advice: allow, shadow: []}
- name: chargebacks of last month
  phase: in
  payment: {amount: 10000, currency: CNY}
  subjects: {payer.card: card, payee.merchant: shop}
  earlier:
    - {ago: 10d, times: 200, subjects: {payer.card: "card *"}, result: approved}
    - {ago: 25d, times: 5, subjects: {payer.card: "card *"}, result: charged_back}
  want: {advice: allow, shadow: []}
