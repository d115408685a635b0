// Package counters remembers the payments of subjects, and computes the facts that rules read about
// them: counts, amounts, counterparties and usual amounts (habits).
//
// A check takes its [Turn], and learns from [Store.Identify] which payment it is about. It calls
// [Store.Read] for each subject, and after its verdict [Store.AddCheck] and [Store.Add]. [Store.End],
// [Store.Approve], [Store.Correct] and [Store.AddSetback] apply what becomes known later. The rest of the interface saves
// the store, or passes its payments to the institution's other nodes.
//
// Subjects are spread over shards. A shard has one lock and two tables without pointers:
//
//   - the counts (subjects.go). A subject's payments lie together in a block (blocks.go), which is exact in every
//     window (recent.go). A busy subject gets buckets instead (promote.go, busy.go). The oldest payments make room
//     for new ones (evict.go), and leave an upper bound of their sums (lost.go).
//   - a habit for each subject and currency (habits.go)
//
// Two more tables recognise repeated checks. One tells the payments with the same transaction id apart
// (attempts.go), and one has the subjects that have counted each (paymenttable.go). All tables grow up to a limit.
//
// A payment changes the tables by sums and maxima only, so nodes that get the same payments in
// different orders agree. The model in the tests of package check is the reference for all facts.
//
// # Reasons
//
//   - Most time goes to cache misses. So a subject's payments lie in one block, the tables use huge pages,
//     and warm.go prefetches the entries of all subjects of a check at once.
//   - Tables grow in small steps, so no check waits long. A full shard evicts its oldest payments, so memory
//     covers the same period for all subjects.
//   - Habits have their own table, because they outlive the payments by months. The table of counted subjects
//     is separate too, because busy subjects and the saved format need it.
//   - Attempts are kept in sets of eight, and those of one transaction id can overflow into the next seven
//     sets. A set only refers to its attempts, so the table grows without copying them.
//   - A check locks its order and its payer from reading the counters until it has counted the payment. Nodes
//     share no locks, because a check must not wait for the network.
//   - A busy subject keeps a tally of its counterparties (parties.go). TestTalliesAgreeWithTheCells compares
//     it with a full count.
//
// # Limits
//
//   - If a payment is stopped and a later check lets it pass, it moves to that time.
//   - If the last check was refused for a higher amount and is reported as approved, that amount replaces the
//     lower one in all counters and in the habit.
//   - A payment counts twice if more than 64 payments share its id, or if a new token key comes into use
//     between two of its checks. A row of a file may count again if its id appears in more than 32 stored
//     decisions.
//   - A subject without a role counts as receiving if it is a merchant, store, terminal, mini program, agent or
//     company, and otherwise as paying.
//   - If two nodes both processed payments during a long network partition, habits and the counters of busy
//     subjects keep only the data from the side that had more payments.
package counters
