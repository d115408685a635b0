- name: an ordinary payer
  phase: in
  payment: {amount: 1000000, currency: CNY, time: "2026-06-20T23:00:00+08:00"}
  subjects: {payer.account: anna, payee.account: bob}
  want: {advice: allow, shadow: [except-vip]}
- name: a VIP
  phase: in
  payment: {amount: 1000000, currency: CNY, time: "2026-06-20T23:00:00+08:00"}
  subjects: {payer.account: anna, payee.account: bob}
  lists: {payer: [vip]}
  want: {advice: allow, shadow: []}
