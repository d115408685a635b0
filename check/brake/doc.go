// Package brake finds rules that stop too many payments on the first day of a rule set.
//
// Each rule set has a stop limit, also called its bound. A new set may stop payments that the
// previous set allowed. The limit is the largest permitted share of such payments.
//
// The package counts payments, detects when the set clearly exceeds its limit, and identifies the
// rules responsible. The node then "brakes" these rules by reverting them to their previous
// version.
//
// Only payments of known payers are counted (see [Payers]). A payer is known if the node allowed a
// payment from that payer before the set became active. This keeps attackers from tripping the
// brake with invented accounts or devices.
//
// [DayCounter] holds the counts of one day. It uses no clock and does no I/O.
//
// A braked rule that is new is turned off, and the node then also restores the rules that the new set removed.
// For an institution's own rules, all changes of the last 24 hours count together, under the highest limit that
// any of them has set. If a change adds rules, its own limit is added to that one.
package brake
