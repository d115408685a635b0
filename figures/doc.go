// Package figures adds up an institution's payments by day, and makes the report of a month from
// the days. The report begins with each rail (the network that carries the payment) by channel, and
// with foreign wallets by name. Further tables are by institution, by scene and by country. It counts
// payments, not risk checks: a payment can have two checks, or none.
package figures
