// Package trials replays an institution's recorded payments against rule sets, and counts what
// would change. It also lets the hub, which publishes the rules, collect anonymized counts from the
// member institutions.
//
//   - service.go: runs trials for the institution itself
//   - members.go: sends the hub's questions to the members
//   - answer.go: answers the hub's questions
//   - facts.go: restores the rule inputs of a recorded decision
//   - payments.go: collects checks and outcomes by transaction ID
//   - packed.go, keyindex.go: hold them in little memory
//   - marks.go: holds what a trial found out about each check
//   - grouping.go: groups the checks into payments
//   - breakdowns.go: assigns payments to channels, amount bands and payee groups
//   - trial.go: counts the payments that another rule set would have stopped
//   - policy.go: counts the payments that would be stopped if listings were weighted differently
//   - own.go: tries and counts an institution's own rule set
//   - changes.go: finds the rules in which two sets differ
//   - rebuild.go: tries an own set on the merged history of all the institution's nodes
//   - history.go: reads that history
//   - loadedrows.go: puts its loaded rows and their outcomes into the order of time
//   - recounter.go, countergaps.go: rebuild the counters, and track where they are incomplete
//   - refill.go: replays the history into the node's own counters, for package fills
//   - totals.go, totalshares.go: find the payments behind a counter's value
//   - estimate.go: estimates the memory of declared counters
//   - lowerbounds.go: turns counts into lower bounds if data is missing
//   - rechecker.go: re-evaluates payments against the current state
//   - hits.go: counts the payments that each active rule matched
//   - refusals.go: counts refused payments per reason and outcome
//   - refusalcounts.go: serves the institution's refusal counts
//   - dailyanswer.go: sends a member's refusal counts to the hub
//   - networkrefusals.go: sums the members' refusal counts at the hub
//   - stages.go: handles rule sets that are being rolled out in stages
//   - tally.go: merges the results of several members
//   - anonymizer.go: anonymizes results for other institutions
//
// A trial runs on one node, which has the records of its siblings. For own velocity rules, it merges them in the
// order of time, and passes them through the live counting code.
//
// # Limits
//
//   - A rebuild of the counters reads at most five million checks, and needs up to 512 MiB. Rebuilt counters
//     can differ from live ones without a warning, for example after a failed identity check or the loss of a
//     node's disk.
//   - The hub's nodes collect the members' rule hits daily, for 90 days after a person at the hub has last
//     asked for hits or a trial.
package trials
