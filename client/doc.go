// Package client lets a program access a risknet network on behalf of an institution.
//
// Read your addresses and keys with [LoadProfile], and connect over mutual TLS with [Dial]. Then use one of these:
//
//   - [Asker] runs checks for a payment system that calls from many goroutines at once.
//   - [Author] signs commands and resends them until their outcome is known.
//   - [Importer] turns a file of identifiers into listings.
//   - [Checker] checks a file of payments.
//
// A program that only checks payments at its own nodes can use the smaller [github.com/risknet/risknet/ask].
//
// To keep identifiers private, the package hashes each one into a token and sends only the token. The token keys come
// from the profile's own endpoint, or from another node whose certificate belongs to the same institution. They never
// come from other institutions. The package prints nothing and has no flags.
//
// A [Client], an [Author] and an [Asker] may be used by any number of goroutines. The Run methods of [Importer] and
// [Checker] start goroutines, and return when all of them have ended. Calls to the same callback never overlap.
// An Asker has two goroutines for each of its streams; Close ends them.
//
// # Larger tasks
//
// The packages below this one build on it: frauds turns confirmed frauds into reports, days closes days and
// builds monthly reports, complaints handles complaints, admin manages institutions and the hub's keys, and
// load measures a node. Package listfile reads the files. Their names may change in any release.
//
// # Imports
//
// An import extends unchanged listings by their ids, at about one bit each. TestExtendingMatchesResending
// compares that with a report for each record.
//
// Moving a listing to a new token never bypasses a ruling (oldtokens.go). Only the reporter knows that two
// tokens belong to one subject, so the state machine cannot itself transfer a suspension, complaint, cap or
// exoneration. The importer therefore reports such a subject under its old token. When it does move a
// listing, it lifts the old one with the reason "alone", which does not count as an error.
//
// # Limits of an import
//
//   - A subject has a separate listing for each combination of list, source (--origin) and code. It can have at
//     most eight listings with the same code, including ended ones. While it is still listed, a further list's
//     record then counts as unchanged.
//   - A sync does not lift a case if the file has no column for one of the case's kinds of identifier, nor a
//     termination.
//   - If an interrupted import is repeated within 20 hours, one undo covers both runs. Their files must begin
//     with the same three records, so different files can be undone separately.
package client
