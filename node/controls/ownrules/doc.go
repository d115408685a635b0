// Package ownrules keeps an institution's own rule set on its nodes. Each publication is a shared
// record that never changes, and the one with the highest id is in force. So siblings agree without
// asking each other.
//
//   - keeper.go: follows the records, and gives the set to the checker
//   - history.go: the publications
//   - service.go: the calls
//   - siblings.go: what a change asks the institution's other nodes
//   - brake.go: reverts rules that stop too many payments
//   - baseline.go: the set and the limit with which the brake compares
//   - entries.go: what the inbox is told
//
// Each publication references its predecessor, so a lost rule set shows as a fork. Changes must be signed,
// because the role in a certificate does not distinguish an officer from a payment system.
//
// Own rules must stay private, but the hub can read a node's alarms and metrics. So they never raise an
// alarm, and their metrics are hidden from the hub.
package ownrules
