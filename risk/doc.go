// Package risk defines the data of the network, and the rules by which commands change it.
//
// The data are what institutions send to each other (commands, listings, rule sets, nodes) and what
// a node answers to a payment (verdict, reasons, advice). [Step] applies one signed command to a
// state. The result depends only on the command and on this state, so all nodes come to the same
// state. The package has no clock, no random numbers, no locks, no goroutines, and no input or
// output. Times are arguments, in milliseconds since 1970.
//
// The package also encodes and decodes the data. Each signed or hashed value has exactly one
// encoding, and a decoder refuses all others. The layouts are described at the types, and
// testdata/vectors has examples that must not change.
package risk
