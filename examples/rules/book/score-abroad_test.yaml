- name: abroad
  phase: in
  payment: {amount: 10000, currency: CNY, payer_country: CN}
  subjects: {payer.account: anna, payee.account: bob}
  facts: {score: 750, ip_country: TH}
  want: {advice: allow, shadow: [score-abroad]}
- name: at home
  phase: in
  payment: {amount: 10000, currency: CNY, payer_country: CN}
  subjects: {payer.account: anna, payee.account: bob}
  facts: {score: 750, ip_country: CN}
  want: {advice: allow, shadow: []}
- name: country unknown
  phase: in
  payment: {amount: 10000, currency: CNY, payer_country: CN}
  subjects: {payer.account: anna, payee.account: bob}
  facts: {score: 750}
  want: {advice: allow, shadow: []}
