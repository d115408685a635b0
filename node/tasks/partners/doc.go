// Package partners exchanges holds and warnings with other institutions. A hold stops the payout
// for a purchase order at a partner's request. A warning flags orders that look fraudulent.
// A node signs messages with its log key, which also signs its ledger checkpoints. The ledger links
// that key to the institution's name. The keys that sign blacklist reports are unsuitable, because
// reporters must remain pseudonymous.
//
// - service.go: signs and stores the institution's messages
// - holds.go, warnings.go: the API for the institution's staff and programs
// - groups.go: requests and answers several holds at once
// - merchants.go: finds the merchant of an order
// - complaintholds.go: finds the holds affected by the outcome of a complaint
// - concessions.go: withdraws holds after the institution loses a complaint
// - orderholds.go: the holds on an order, for escrows
// - schedule.go: tracks holds that may need attention as time passes
// - duplicates.go: withdraws duplicate requests
// - acceptances.go: permits holds automatically, within preset limits
// - records.go: statistics on past requests, the limits for automatic holds, and messages for
// auditors
// - delivery.go: delivers messages to the partner's nodes
// - incoming.go: accepts messages from partners
// - copies.go: copies messages between the institution's nodes
// - cursor.go: converts cursors for API clients
// - entries.go: creates inbox entries for holds and warnings that need staff attention
// - groupentries.go: the entries for groups of holds, and for holds that end soon
//
// Each side computes the state of a hold from the same messages and the time. So it does no harm if a message
// arrives late, twice, or from another node. A group of holds is only a field in each request.
//
// A node accepts 2,000 unanswered warnings from each partner.
package partners
