// Package check answers checks of payments. It has the immutable [View] of the network's state, the
// filter of listed tokens, and the evaluation of listings and rules.
//
// Checks take no locks. [Checker.Check] loads one pointer and looks up each token in the filter.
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
package check
