// Package mistakes tests that mistakes stay harmless where two features meet. It has only tests.
//
// The test plays random sequences of steps on four real nodes, with fake time and a network in
// memory. Two members report four merchants, the hub suspends and undoes, and an acquirer with two
// nodes keeps escrows and holds. These invariants are verified after each step:
//
//   - restore_test.go: an import and its undo leave the answers as they were, but for what others
//     did meanwhile and one error.
//   - cost_test.go: an undo never costs more than lifting the same listings as errors.
//   - suspensions_test.go: a suspended listing is covered by an open entry at the hub, one for each
//     suspension.
//   - money_test.go: a withdrawal that is taken back within 72 hours makes no money due, and every
//     fen is in exactly one place.
//   - previews_test.go: each preview equals its result.
//
// A seed repeats the steps, but not each interleaving of the nodes' goroutines. Time passes by a
// jump of all clocks. No node crashes, no command is interrupted, and no report has several
// identifiers.
package mistakes
