// Package rules compiles rule sets and applies them to payments. It defines the CEL environment:
// which facts a rule may read, which functions it may call, and what it may cost.
//
// A rule set is YAML text. [Compile] reads it strictly, validates every expression, estimates its
// maximum cost, and reports all problems together, each with its line and column. The result is a
// [Program], which is immutable. Any number of goroutines may call [Program.Decide] and
// [Program.Explain] at the same time, each with its own [Facts] and [Decision].
//
// The cel-go library defines the meaning of an expression. For speed, however, most expressions run
// as Go closures that read the [Facts] directly and allocate nothing. Only expressions that cannot
// fail become closures, so the result is the same as in cel-go. The remaining expressions run in
// cel-go. They need no cost limit at run time, because their cost is checked at compile time.
//
// [Program.Warnings] and [Merge] are for people who write rules. No node uses them, so their
// results may differ between versions of the program.
//
// The package never reads the state of the network, a clock or random numbers. The same program
// always makes the same decision for the same facts.
//
// For speed, index.go also skips rules that cannot fire, and arithmetic.go computes without cel-go.
// TestDecideAgreesWithCEL compares both with cel-go.
//
// A rule that depends on a listing has that listing's cap (ceiling.go). Otherwise one careless rule would
// make an unconfirmed report deny payments everywhere.
package rules
