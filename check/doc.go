// Package check answers checks of payments. It has the immutable [View] of the network's state, the
// filter of listed tokens, and the evaluation of listings and rules.
//
// Listings need no locks. [Checker.Check] loads one pointer and looks up each token in the filter.
// For subjects that are not listed, this is all. It then allocates nothing, and writes to no memory
// that other goroutines read. Only tokens that the filter finds are looked up in the [Source], at
// the version of the same view. So a verdict never mixes two states.
//
// The filter has layers. The base is large, is built in the background and never changes. The
// changes since then are in a smaller layer above it, which is made again for each batch. The
// filter never misses a listed token, because each build verifies all keys. If the filter has a
// token and the Source does not, the data is damaged, and the check reports that.
//
// One goroutine calls [Checker.ApplyBatch] and [Checker.Reset], in the order of the ledger. Another one
// runs [Checker.Run], which builds the base again. Any number of goroutines may call Check, each
// with its own [Query], and all other methods of Checker. Those that change the view replace it
// with a compare-and-swap.
//
// # Listings
//
// An IP address is looked up once for each prefix length in use, and a domain together with its parent
// domains. The scopes in use are the prefix lengths and token epochs that have listings, and the scopes by
// which addresses and domains are counted. A client that computes its own tokens states which version of the
// scopes it used, and must read them again if they have changed.
//
// Hints (hints.go) answer membership queries, and name a token's only listing.
// TestMembershipInMemoryAgreesWithTheStore compares them with the store.
//
// Listings expire by the node's time, or by the state's time if that is later. An own block ends by the
// node's time alone. Networks up to protocol 10 decide by protocol10.go. A suspended member keeps only the
// part of the verdict that comes from its own controls (ownalone.go).
//
// # Velocity
//
// A check reads the counters of its rules (reading.go), and then makes a record (record.go), which counting.go applies to
// all counters. So does a correction (corrections.go), and a sibling's record (checkpoints.go). refill.go replaces a
// counter's contents.
package check
