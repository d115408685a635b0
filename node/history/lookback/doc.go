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
//   - rotation.go, pairing.go: connect the payments from before a key rotation to newer tokens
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
// A pair of old and new tokens can arrive after the listing. So during a rotation, the node scans new records
// every two seconds, and searches the whole log at each start. A note stores its payment's newer tokens, so
// its listings stay reachable after the pair has left the log. A moved listing's replacement takes its place
// in the note, without an alert. If there is no pair, or a merger may have changed the token too, package
// moves infers the move from the ledger. A retry after the rotation has another payment key, so it takes over
// the alerts about its subjects.
//
// # Missing alerts
//
// A listing raises no alert when it expires, or if it uses a newer institution code than the check. Nor does a
// listed IP range or parent domain, if no range or domain of the same length was listed at the time of the
// check. A rule change raises none for a payment whose decision was deleted, or that precedes a key rotation.
package lookback
