package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Rechecker re-evaluates earlier payments against the current listings and rules. It is not safe
// for concurrent use.
type Rechecker struct {
	checker *check.Checker
	// coversAllListings reports whether the tokens (identifier hashes) stored with an earlier query
	// suffice to find all current listings of its subjects. size is the ledger size at the time of
	// the query.
	coversAllListings func(subjects []check.Subject, size uint64) bool
	// lookupRecordedCounters returns the payment counters, such as payee.count_1h, that were
	// recorded while a rule set was active. These are the counters that its rules read. It returns
	// nil if the set is no longer stored.
	lookupRecordedCounters func(version uint32) *rules.NeededFacts
	ownPrograms            ownPrograms

	facts            rules.Facts
	query            check.Query
	verdict          risk.Verdict
	programs         []*rules.Program                                 // those that the last check has run
	ownFacts         []string                                         // the own facts that they read
	missingFactRules map[answeringSets][]*rules.RulesWithMissingFacts // one element for each of programs

	// An exception is the institution's own advice for an identifier. It can allow or stop
	// payments.
	exceptions        *check.Exceptions
	newestExceptionAt int64 // last change to an exception that blocks an IP range or domain
}

// NewRechecker returns a [Rechecker] for the answers of this node.
func (s *Service) NewRechecker(coversAllListings func([]check.Subject, uint64) bool) *Rechecker {
	r := NewRechecker(s.checker, coversAllListings, s.lookupRecordedCounters)
	r.ownPrograms = s.ownProgram
	return r
}

// NewRechecker returns a [Rechecker] that uses the checker's current state.
func NewRechecker(checker *check.Checker, coversAllListings func([]check.Subject, uint64) bool, lookupRecordedCounters func(version uint32) *rules.NeededFacts) *Rechecker {
	return &Rechecker{checker: checker, coversAllListings: coversAllListings, lookupRecordedCounters: lookupRecordedCounters}
}

// PaymentKey returns a hash of the transaction ID and the payee, which is the same for all answers
// to one payment. It returns zero if there is no transaction ID.
func (r *Rechecker) PaymentKey(decision *apiv1.Decision) uint64 {
	key := decisions.IdentifyingTransactionKey(decision.Payment.GetTransactionId())
	if key != 0 {
		key ^= uint64(payeeGroup(decision)) << 56 // transaction IDs are unique only per payee
	}
	return key
}

// Answer returns the verdict that an earlier payment would get now. The verdict and query are valid
// until the next call.
//
// Answer returns false if the result would be unreliable: the node's data is stale, the original
// query was partly unreadable, or the stored decision is missing tokens or facts that are now
// required.
func (r *Rechecker) Answer(decision *apiv1.Decision) (*risk.Verdict, *check.Query, bool) {
	readFacts(decision, &r.facts)
	if !restoreQuery(decision, &r.facts, &r.query) || !wasQueryReadable(decision.Answer) || !r.coversAllListings(r.query.Subjects, decision.Answer.Size) || r.mayHaveNewException(decision.AtMs) {
		return nil, nil, false
	}
	r.query.OwnFacts = AppendOwnFacts(r.query.OwnFacts[:0], decision)
	v := &r.verdict
	if err := r.checker.CheckAgain(&r.query, &r.facts, v); err != nil || v.Stale || v.Head.Size < decision.Answer.Size {
		return nil, nil, false
	}
	return r.query.FinalVerdict(v), &r.query, !r.dependsOnMissingFacts(decision)
}

// dependsOnMissingFacts reports whether a current rule might stop the payment based on counters
// or own facts that were not recorded at the time.
func (r *Rechecker) dependsOnMissingFacts(decision *apiv1.Decision) bool {
	programs := r.query.Programs()
	if r.missingFactRules == nil || !slices.Equal(programs, r.programs) {
		r.programs, r.ownFacts = programs, decidingFacts(programs...)
		r.missingFactRules = map[answeringSets][]*rules.RulesWithMissingFacts{}
	}
	sets := setsOf(decision.Answer)
	affectedRules, ok := r.missingFactRules[sets]
	if !ok {
		countedFacts := sets.collectedFacts(r.lookupRecordedCounters, r.ownPrograms)
		for _, program := range programs {
			affectedRules = append(affectedRules, program.FindRulesWithMissingFacts(countedFacts))
		}
		r.missingFactRules[sets] = affectedRules
	}
	for i, program := range programs {
		if affectedRules[i].MayHaveStopped(r.query.FactsFor(program)) {
			return true
		}
	}
	return isBeforeFacts(decision, r.ownFacts)
}

// mayHaveNewException reports whether an exception added after the answer might cover the payment.
// The stored tokens may be insufficient to match an exception for an IP range or a domain.
func (r *Rechecker) mayHaveNewException(answeredAt int64) bool {
	if set := r.checker.Load().Exceptions(); set != r.exceptions {
		r.exceptions, r.newestExceptionAt = set, 0
		for _, e := range set.All() {
			if e.Scope != (risk.Scope{}) && e.Advice > risk.Observe {
				r.newestExceptionAt = max(r.newestExceptionAt, e.Changed)
			}
		}
	}
	return answeredAt <= r.newestExceptionAt && !r.coversAllListings(r.query.Subjects, 0)
}

// lookupRecordedCounters returns the counters that a rule set reads, or nil if the set cannot be
// loaded.
func (s *Service) lookupRecordedCounters(version uint32) *rules.NeededFacts {
	source, _, err := s.state.RuleSource(version)
	if err != nil || source == nil {
		return nil
	}
	program, err := rules.Compile(source)
	if err != nil {
		return nil
	}
	return program.NeededFacts()
}

// wasQueryReadable reports whether all fields of the original query were readable.
func wasQueryReadable(answer *apiv1.CheckResponse) bool {
	return !slices.ContainsFunc(answer.GetReasons(), func(reason *apiv1.Reason) bool {
		return reason.Rule == risk.ReasonInput && parseAdvice(reason.Advice) > risk.Observe
	})
}
