// Package decisions stores a node's answers to payment checks. A stored answer with its inputs is
// called a decision. An institution can look up decisions, report how the payments ended, and try
// new rules on them.
//
// There are five logs on disk, in the format of package recordlog. Each log has a separate disk
// quota, so the many "allow" answers never displace other records:
//
//	allowed    "allow" answers, unless the payment was allowed only because the payer proved
//	           their identity
//	advised    all other answers
//	outcomes   how payments ended
//	findings   copies of the payments with a finding; it has no quota, and takes its space from allowed
//	questions  the hub's queries about past answers; the hub operates the network
//
// All but the last also hold copies of the records of the node's siblings; see package copies.
//
// A record consists of a one-byte kind followed by data. The first two logs also contain gap
// records, which count the answers that could not be stored. Look-back alerts read the same two logs, through
// package checklog.
//
// The main files are:
//
//	id.go                 the id of an answer
//	record.go             the records and their lookup keys
//	recorder.go           records answers without waiting for the disk
//	earlier.go            finds the answers to a past payment, so that it counts once
//	loads.go              stores a row of loaded history with its result
//	quota.go              the time and disk space of each log
//	lookup.go, filter.go  find decisions by id, transaction, outcome or time
//	outcomes.go, batch.go record how payments ended
//	assignment.go         finds the payment of an outcome; sharedids.go, if many shops use its id
//	waiting.go            keeps an outcome whose payment may be at a sibling that is down
//	copiedoutcomes.go     notes the outcomes that siblings have stored
//	unfinished.go         keeps the checks that await an outcome in memory
//	searchperiod.go       bounds the search for the payment of an authorization
//	findings.go           keeps findings with their payments; findingsearch.go finds them
//	onlyfinding.go        accepts a finding without a stored decision
//	corrections.go        applies an outcome to the counters
//	unverified.go         stores failed identity checks, for filling counters
//	walk.go               reads all decisions in a time range, to try out rules
//	refused.go            reads refused payments, to count their outcomes
//	advised.go            reads answers stricter than allow, to re-check them after a rule change
//	questions.go          records the hub's questions
//
// # Reasons
//
//   - Each check is recorded once, for searches, trials, look-back and the comparison before an import. The
//     records are not in badger, whose cost per key is too high for the rate of checks.
//   - The disk never blocks a live check. If the log's queue is full, the record is dropped and counted. A
//     check waits for a search only if it concerns a past payment that the counters do not recognize.
//   - An approval searches every file of the last two days, because terminals reuse transaction ids. A Bloom
//     filter of each file's keys spares most of the reads.
//   - An outcome is applied by the same code whether its checks come from memory or from the logs.
//     TestTheTableAndTheSearchAgree compares the two.
//   - A search by time or subject skips the copies in the findings log, because frauds without the payments
//     around them would distort every share.
//   - A finding can change a habit months after the counters have forgotten the payment. The decisions
//     therefore determine whether the habit includes the amount.
//   - Earlier releases stored a copy of an outcome with each of a customer's attempts. Readers drop the extra
//     copies of an authorization result. The copies of a finding remain, and one confirmed_good clears them
//     all.
package decisions
