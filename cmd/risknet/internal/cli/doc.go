// Package cli is the kit of the command line: output, language, flags, connections to a node,
// drafts and input tables. It defines no command.
//
// A command consists of a noun and a verb, as in "risknet list import". Each group of nouns has a
// package beside this one.
package cli
