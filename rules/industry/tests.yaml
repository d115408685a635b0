# Each rule of the starter set fires in one test and keeps still in another that
# differs from it in little.

# -- the payee
- name: payee-black-grave fires on a payee of level one
  phase: pre
  listed: {payee: {level: 1, black: true}}
  want: {advice: deny, rules: [payee-black-grave]}
- name: payee-black-grave keeps still at level two
  phase: pre
  listed: {payee: {level: 2, black: true}}
  want: {advice: allow}
- name: payee-black-grave keeps still after the event
  phase: post
  listed: {payee: {level: 1, black: true}}
  want: {advice: allow}

- name: payee-corroborated fires when two institutions agree
  phase: in
  listed: {payee: {level: 2, black: true, reporters: 2, origins: 2}}
  want: {advice: hold_funds, rules: [payee-corroborated]}
- name: payee-corroborated keeps still for one institution
  phase: in
  listed: {payee: {level: 2, black: true, reporters: 1}}
  want: {advice: allow}

- name: payee-gambling fires on the transfer of gambling money
  phase: in
  listed: {payee: {level: 2, black: true, codes: [12, 47]}}
  want: {advice: deny, rules: [payee-gambling]}
- name: payee-gambling fires on a person's account that collects for a casino
  phase: in
  listed: {payee: {level: 2, black: true, codes: [1030]}}
  want: {advice: deny, rules: [payee-gambling]}
- name: payee-gambling keeps still for another code
  phase: in
  listed: {payee: {level: 2, black: true, codes: [12]}}
  want: {advice: allow}
- name: payee-gambling keeps still for a victim
  phase: in
  listed: {payee: {codes: [46], victim: true}}
  want: {advice: allow}

- name: payee-cash-out fires from 1,000 yuan
  phase: in
  payment: {amount: 100000, currency: CNY}
  listed: {payee: {level: 3, black: true, codes: [02]}}
  want: {advice: delay_settlement, rules: [payee-cash-out]}
- name: payee-cash-out keeps still below 1,000 yuan
  phase: in
  payment: {amount: 99999, currency: CNY}
  listed: {payee: {level: 3, black: true, codes: [02]}}
  want: {advice: allow}
- name: payee-cash-out keeps still in another currency
  phase: in
  payment: {amount: 100000, currency: JPY}
  listed: {payee: {level: 3, black: true, codes: [02]}}
  want: {advice: allow}

- name: payee-hint fires on a hint
  phase: pre
  listed: {payee: {level: 3, hint: true}}
  want: {advice: step_up, rules: [payee-hint]}
- name: payee-hint keeps still where a black list speaks
  phase: pre
  listed: {payee: {level: 3, hint: true, black: true}}
  want: {advice: allow}

- name: any-watch fires on a watched phone
  phase: post
  listed: {phone: {level: 3, watch: true}}
  want: {advice: observe, rules: [any-watch]}
- name: any-watch fires on a merchant that has failed an inspection
  phase: pre
  listed: {merchant: {level: 3, watch: true, codes: [801]}}
  want: {advice: observe, rules: [any-watch]}
- name: any-watch leaves the word to a hint
  phase: post
  listed: {phone: {level: 3, watch: true, hint: true}}
  want: {advice: allow}

# -- the payer
- name: payer-mule fires on a money mule
  phase: in
  listed: {payer: {level: 3, black: true, codes: [04]}}
  want: {advice: hold_funds, rules: [payer-mule]}
- name: payer-mule fires on a person's type
  phase: in
  listed: {payer: {level: 3, black: true, codes: [1013]}}
  want: {advice: hold_funds, rules: [payer-mule]}
- name: payer-mule keeps still for a mule that is paid
  phase: in
  listed: {payee: {level: 3, black: true, codes: [04]}}
  want: {advice: allow}

- name: victim-warned fires, and a victim is not refused
  phase: in
  listed: {payer: {victim: true, codes: [04]}}
  want: {advice: step_up, rules: [victim-warned]}
- name: victim-warned keeps still for a suspect
  phase: in
  listed: {payer: {level: 3, black: true}}
  want: {advice: allow}

# -- amount by merchant category and channel
- name: quasi-cash-large fires from 50,000 yuan
  phase: in
  payment: {amount: 5000000, currency: CNY, mcc: "6051"}
  want: {advice: step_up, rules: [quasi-cash-large]}
- name: quasi-cash-large keeps still for groceries
  phase: in
  payment: {amount: 5000000, currency: CNY, mcc: "5411"}
  want: {advice: allow}

- name: betting-category fires in China
  phase: in
  payment: {amount: 100, currency: CNY, mcc: "7995", country: CN}
  want: {advice: deny, rules: [betting-category]}
- name: betting-category keeps still where it is accepted abroad
  phase: in
  payment: {amount: 100, currency: GBP, mcc: "7995", country: GB}
  want: {advice: allow}

- name: jewellery-round-large fires on 20,000 yuan
  phase: in
  payment: {amount: 2000000, currency: CNY, mcc: "5944"}
  want: {advice: observe, rules: [jewellery-round-large]}
- name: jewellery-round-large keeps still for an amount with a tail
  phase: in
  payment: {amount: 2034900, currency: CNY, mcc: "5944"}
  want: {advice: allow}

- name: static-code-limit fires above 500 yuan
  phase: in
  payment: {amount: 50001, currency: CNY, channel: qr_static}
  want: {advice: limit, rules: [static-code-limit]}
- name: static-code-limit keeps still at 500 yuan
  phase: in
  payment: {amount: 50000, currency: CNY, channel: qr_static}
  want: {advice: allow}

- name: online-listed-address fires on a listed address
  phase: pre
  payment: {channel: app}
  listed: {ip: {level: 3, black: true}}
  want: {advice: step_up, rules: [online-listed-address]}
- name: online-listed-address fires on a listed device
  phase: in
  payment: {channel: web}
  listed: {device: {level: 3, black: true}}
  want: {advice: step_up, rules: [online-listed-address]}
- name: online-listed-address fires on a listed mailbox
  phase: in
  payment: {channel: web}
  listed: {email: {level: 3, black: true}}
  want: {advice: step_up, rules: [online-listed-address]}
- name: online-listed-address keeps still at a counter
  phase: in
  payment: {channel: pos}
  listed: {ip: {level: 3, black: true}}
  want: {advice: allow}

# -- time
- name: night-large fires at half past two
  phase: in
  payment: {amount: 2000000, currency: CNY, time: "2026-03-01T02:30:00+08:00"}
  want: {advice: step_up, rules: [night-large]}
- name: night-large fires on a time that is written in UTC
  phase: in
  payment: {amount: 2000000, currency: CNY, time: "2026-02-28T18:30:00Z"}
  want: {advice: step_up, rules: [night-large]}
- name: night-large keeps still at six
  phase: in
  payment: {amount: 2000000, currency: CNY, time: "2026-03-01T06:00:00+08:00"}
  want: {advice: allow}
- name: night-large keeps still when the time is not known
  phase: in
  payment: {amount: 2000000, currency: CNY}
  want: {advice: allow}

- name: night-listed fires at a quarter past eleven
  phase: in
  payment: {time: "2026-03-01T23:15:00+08:00"}
  listed: {terminal: {level: 2, black: true}}
  want: {advice: limit, rules: [night-listed]}
- name: night-listed keeps still by day
  phase: in
  payment: {time: "2026-03-01T12:00:00+08:00"}
  listed: {terminal: {level: 2, black: true}}
  want: {advice: allow}
- name: night-listed does not fire on a watch listing
  phase: in
  payment: {time: "2026-03-01T23:15:00+08:00"}
  listed: {terminal: {level: 2, watch: true}}
  want: {advice: observe, rules: [any-watch]}
- name: night-listed fires on a black listing beside a watch listing
  phase: in
  payment: {time: "2026-03-01T23:15:00+08:00"}
  listed: {terminal: {level: 2, black: true, watch: true}}
  want: {advice: limit, rules: [night-listed]}
- name: night-listed keeps still for level three
  phase: in
  payment: {time: "2026-03-01T23:15:00+08:00"}
  listed: {terminal: {level: 3, black: true}}
  want: {advice: allow}

# -- across the border
- name: cross-border-large fires in yuan
  phase: in
  payment: {amount: 5000000, currency: CNY, country: TH, payer_country: CN}
  want: {advice: step_up, rules: [cross-border-large]}
- name: cross-border-large fires in dollars
  phase: pre
  payment: {amount: 700000, currency: USD, country: CN, payer_country: US}
  want: {advice: step_up, rules: [cross-border-large]}
- name: cross-border-large keeps still at home
  phase: in
  payment: {amount: 5000000, currency: CNY, country: CN, payer_country: CN}
  want: {advice: allow}
- name: cross-border-large keeps still when a country is not known
  phase: in
  payment: {amount: 5000000, currency: CNY, country: CN}
  want: {advice: allow}

- name: inbound-wallet-listed fires on a listed foreign wallet
  phase: in
  payment: {amount: 8800, currency: CNY, scene: inbound, country: CN, payer_country: KR}
  listed: {wallet: {level: 3, black: true}}
  want: {advice: hold_funds, rules: [inbound-wallet-listed]}
- name: inbound-wallet-listed keeps still for a clean wallet
  phase: in
  payment: {amount: 8800, currency: CNY, scene: inbound, country: CN, payer_country: KR}
  present: [wallet, payer, payee]
  want: {advice: allow}

- name: outbound-gambling fires on a listed merchant abroad
  phase: in
  payment: {amount: 8800, currency: THB, scene: outbound, country: TH, payer_country: CN}
  listed: {merchant: {level: 3, black: true, codes: [42]}}
  want: {advice: deny, rules: [outbound-gambling]}
- name: outbound-gambling fires on a betting category though nothing is listed
  phase: in
  payment: {amount: 8800, currency: MOP, scene: outbound, country: MO, payer_country: CN, mcc: "7995"}
  want: {advice: deny, rules: [outbound-gambling]}
- name: outbound-gambling keeps still for a restaurant
  phase: in
  payment: {amount: 8800, currency: THB, scene: outbound, country: TH, payer_country: CN, mcc: "5812"}
  want: {advice: allow}

- name: exchange-fraud fires on a code between 30 and 32
  phase: post
  payment: {country: HK, payer_country: CN}
  listed: {company: {level: 3, black: true, codes: [31]}}
  want: {advice: delay_settlement, rules: [exchange-fraud]}
- name: exchange-fraud keeps still for code 33
  phase: post
  payment: {country: HK, payer_country: CN}
  listed: {company: {level: 3, black: true, codes: [33]}}
  want: {advice: allow}

# -- mini-programs, e-CNY, agents
- name: mini-program-funds fires on a listed mini-program
  phase: in
  payment: {amount: 9900, currency: CNY, channel: mini_program}
  listed: {mini_program: {level: 3, black: true}}
  want: {advice: delay_settlement, rules: [mini-program-funds]}
- name: mini-program-funds fires on a payee that shut its shop before
  phase: post
  payment: {amount: 9900, currency: CNY, channel: mini_program}
  listed: {payee: {level: 3, black: true, codes: [09]}}
  want: {advice: delay_settlement, rules: [mini-program-funds]}
- name: mini-program-funds keeps still in an app
  phase: in
  payment: {amount: 9900, currency: CNY, channel: app}
  listed: {mini_program: {level: 3, black: true}}
  want: {advice: allow}

- name: ecny-large-listed fires from 5,000 yuan
  phase: in
  payment: {amount: 500000, currency: CNY, channel: ecny}
  listed: {wallet: {level: 3, black: true}}
  want: {advice: hold_funds, rules: [ecny-large-listed]}
- name: ecny-large-listed keeps still below 5,000 yuan
  phase: in
  payment: {amount: 499999, currency: CNY, channel: ecny}
  listed: {wallet: {level: 3, black: true}}
  want: {advice: allow}

- name: agent-struck-off fires on a listed outsourcing institution
  phase: pre
  listed: {agent: {level: 3, black: true}}
  want: {advice: delay_settlement, rules: [agent-struck-off]}
- name: agent-struck-off keeps still for a clean one
  phase: pre
  present: [agent]
  want: {advice: allow}

# -- on trial
- name: terminal-moved speaks in the shadow
  phase: in
  payment: {country: MM}
  listed: {terminal: {level: 3, black: true, codes: [11]}}
  want: {advice: allow, shadow: [terminal-moved]}
- name: terminal-moved keeps still at home
  phase: in
  payment: {country: CN}
  listed: {terminal: {level: 3, black: true, codes: [11]}}
  want: {advice: allow}

# -- together
- name: the hardest of several rules decides
  phase: in
  payment: {amount: 6000000, currency: CNY, mcc: "6051", country: TH, payer_country: CN, time: "2026-03-01T03:00:00+08:00"}
  listed: {payee: {level: 1, black: true, reporters: 3, origins: 3, codes: [43]}}
  want:
    advice: deny
    rules: [payee-black-grave, payee-corroborated, payee-gambling, quasi-cash-large, night-large, night-listed, cross-border-large]

- name: unusual-amount speaks in the shadow far above the habit
  phase: in
  seen: {payer: {habit_payments: 10, excess: 401}}
  want: {advice: allow, shadow: [unusual-amount]}
- name: unusual-amount keeps still within the habit
  phase: in
  seen: {payer: {habit_payments: 10, excess: 400}}
  want: {advice: allow}
- name: unusual-amount keeps still where there is no habit yet
  phase: in
  seen: {payer: {habit_payments: 9, excess: 5000}}
  want: {advice: allow}

- name: unusual-amount-after-sign speaks in the shadow within days of a suspicious payment
  phase: in
  seen: {payer: {habit_payments: 10, excess: 251, signs_7d: 1}}
  want: {advice: allow, shadow: [unusual-amount-after-sign]}
- name: unusual-amount-after-sign keeps still without a suspicious payment
  phase: in
  seen: {payer: {habit_payments: 10, excess: 400}}
  want: {advice: allow}

# -- asked only before the authorization
- name: payee-cash-out fires beforehand, for the settlement to wait
  phase: pre
  payment: {amount: 100000, currency: CNY}
  listed: {payee: {level: 3, black: true, codes: [02]}}
  want: {advice: delay_settlement, rules: [payee-cash-out]}
- name: quasi-cash-large fires beforehand
  phase: pre
  payment: {amount: 5000000, currency: CNY, mcc: "6051"}
  want: {advice: step_up, rules: [quasi-cash-large]}
- name: jewellery-round-large fires beforehand
  phase: pre
  payment: {amount: 2000000, currency: CNY, mcc: "5944"}
  want: {advice: observe, rules: [jewellery-round-large]}
- name: static-code-limit fires beforehand
  phase: pre
  payment: {amount: 50001, currency: CNY, channel: qr_static}
  want: {advice: limit, rules: [static-code-limit]}
- name: unusual-amount speaks in the shadow beforehand
  phase: pre
  seen: {payer: {habit_payments: 10, excess: 401}}
  want: {advice: allow, shadow: [unusual-amount]}
- name: night-large fires beforehand
  phase: pre
  payment: {amount: 2000000, currency: CNY, time: "2026-03-01T02:30:00+08:00"}
  want: {advice: step_up, rules: [night-large]}
- name: night-listed fires beforehand
  phase: pre
  payment: {time: "2026-03-01T23:15:00+08:00"}
  listed: {terminal: {level: 2, black: true}}
  want: {advice: limit, rules: [night-listed]}
- name: exchange-fraud fires beforehand, for the settlement to wait
  phase: pre
  payment: {country: HK, payer_country: CN}
  listed: {company: {level: 3, black: true, codes: [31]}}
  want: {advice: delay_settlement, rules: [exchange-fraud]}
- name: mini-program-funds fires beforehand, for the settlement to wait
  phase: pre
  payment: {amount: 9900, currency: CNY, channel: mini_program}
  listed: {mini_program: {level: 3, black: true}}
  want: {advice: delay_settlement, rules: [mini-program-funds]}
- name: terminal-moved speaks in the shadow beforehand
  phase: pre
  payment: {country: MM}
  listed: {terminal: {level: 3, black: true, codes: [11]}}
  want: {advice: allow, shadow: [terminal-moved]}

# -- products that are opened to acquirers
- name: app-not-open speaks in the shadow for a merchant whose acquirer has another product
  phase: pre
  payment: {channel: app, products: palm}
  present: [merchant, payee]
  want: {advice: allow, shadow: [app-not-open]}
- name: app-not-open speaks in the shadow for a merchant that names no acquirer
  phase: in
  payment: {channel: app, products_in_use: true}
  present: [merchant, payee]
  want: {advice: allow, shadow: [app-not-open]}
- name: app-not-open keeps still where the acquirer may
  phase: pre
  payment: {channel: app, products: app palm}
  present: [merchant, payee]
  want: {advice: allow}
- name: app-not-open keeps still in a network that opens no products
  phase: pre
  payment: {channel: app}
  present: [merchant, payee]
  want: {advice: allow}
