// Package lookback raises alerts about past payments when the blacklist or the rules change.
//
// The node records each check in a log (see package checklog). When a listing changes, the [Keeper] finds the
// checks of the listed subject and alerts the node's institution. The journal (see [store.Journal]) keeps the
// alerts, and a note of what the institution knows about each of these payments.
//
//   - keeper.go: opens the journal, and removes its old notes
//   - search.go: collects changed listings
//   - pass.go, review.go: find the payments that a change concerns
//   - examine.go: decides which alerts a payment gets
//   - rotation.go: connects the payments from before a key rotation to newer tokens
//   - replacements.go, moves.go: follow the listings that have moved to a new token
//   - ownblocks.go: raises alerts about the institution's private lists and exceptions
//   - copies.go: examines the checks that are copied from siblings
//   - pace.go: throttles the search during bulk imports
//   - stopped.go: re-evaluates stopped payments after a rule change
//   - paid.go: finds the subjects of earlier payments
//   - alerts.go: streams alerts to the institution
//
// # Each alert is raised once
//
// A payment's checks are merged with its note, and the new note and its alert are written in one transaction.
// If the journal has lost notes, all checks up to their time are ignored; see [store.Journal.Forgotten]. A
// node that is rebuilding raises no alerts from its partial state. The key of a payment in the journal is a
// stored format, and determines only which checks share an alert.
// TestLogGivesTheSameAlertsAsANoteForEachCheck compares the search of the log with a note for each check.
//
// # Key rotations
//
// A listing names its subject's tokens under the two previous keys, so it finds the earlier checks. A moved listing's
// replacement takes its place in the note, without an alert. If the replacement names no former tokens, package moves
// infers the move from the ledger.
//
// # Missing alerts
//
// A listing raises no alert when it expires. Nor does a listed IP range or parent domain, if no range or domain of the
// same length was listed at the time of the check. A rule change raises none for a payment whose decision was deleted.
// Neither it nor a private block raises one for a payment from before a key rotation.
package lookback
