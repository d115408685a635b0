// Package escrows stores an acquirer's escrows and replicates them among its nodes. An acquirer is
// a merchant's bank. During an escrow, it pays the merchant for a purchase order only after the
// goods are delivered. The rules are in package escrow.
//
// Every change is stored as a separate, immutable event, so concurrent changes at different nodes
// cannot overwrite each other.
//
//   - service.go: opens the storage and saves events
//   - book.go: the escrows and orders in memory
//   - merchants.go: looks up a merchant in the blacklist
//   - escrows.go, orders.go: the API for the acquirer's staff and settlement system
//   - follow.go: suspends and ends escrows as the blacklist changes, and deletes old ones
//   - entries.go: creates inbox entries about escrows
//   - conflicts.go: finds steps of different nodes that cannot both count
//   - confirmations.go: at the buyer's institution, confirms deliveries and sends the confirmations
//   - incoming.go: at the acquirer, serves calls from buyers' institutions
//
// After a key rotation, an escrow has only the merchant's old token. It is therefore kept until a person
// enters the merchant number again.
package escrows
