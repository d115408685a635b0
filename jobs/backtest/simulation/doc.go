// Package simulation plays a history of payments through a simulated network on a simulated clock, with
// the real store, check and rules. It says what each policy and each rule would have stopped.
//
// What it simulates is the world around them: institutions that learn of a fraud some time after the
// payment, and report its payee. It also makes up payments; see [World].
package simulation
