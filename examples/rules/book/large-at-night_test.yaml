- name: "at 04:59"
  phase: in
  payment: {amount: 1000000, currency: CNY, time: "2026-06-20T04:59:00+08:00"}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: [large-at-night]}
- name: "at 05:00"
  phase: in
  payment: {amount: 1000000, currency: CNY, time: "2026-06-20T05:00:00+08:00"}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: []}
