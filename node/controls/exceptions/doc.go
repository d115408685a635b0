// Package exceptions stores an institution's exceptions. An exception overrides the advice for one
// identifier, such as a phone number, and the API calls it an override. It is stored under tokens,
// which are keyed hashes of the identifier. Exceptions are never sent to other institutions.
//
//   - keeper.go: loads the exceptions at startup
//   - shared.go, file.go, parts.go: apply and persist changes
//   - peers.go: replicates exceptions among the institution's nodes
//   - closedepochs.go: finds exceptions orphaned by a rotation of the token key
//   - scopes.go: tracks the IP prefix lengths and domain depths in use
//   - overrides.go: serves the RPCs
//   - tied.go: decides whether an import replaces the exception of another listing
//   - newevidence.go: keeps a manual exception from hiding later listings
//   - replaced.go: records what a manual exception has replaced
//
// Identity checks are stored the same way, in a separate set. See identitychecks.go,
// attestations.go and verifiedpayments.go.
//
// The newest change wins, even if it is a removal, so it does not matter how long a node was down. A node
// that answers another institution ignores its own exceptions. It adds the data that the caller needs to
// apply the caller's exceptions; see [check.ForeignDetails].
//
// # New evidence
//
// A revision of a listing is new evidence if it has a graver level, a higher tier, an action with another duty,
// more phases or purposes, a stronger origin, or a role closer to suspect. A move to a new token key is new
// evidence too. To recognize a stricter revision, the node records up to 64 listings of the exception's own
// identifier. For any other listing, such as that of a surrounding IP range, every revision counts as new.
package exceptions
