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
package client
