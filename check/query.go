package check

import (
	"fmt"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Query is one check. Only one goroutine may use it at a time. It can be used again for the next
// check, which saves allocations. The zero value with some subjects is ready to use.
type Query struct {
	Payment  risk.Payment
	Subjects []Subject
	MaxAge   time.Duration // counts if it is less than Config.MaxAge; zero for none
	Notes    []Note        // remarks about the query, for the answer
	Origin   any           // the caller's own data, for Config.Nobody and others
	// Foreign is set if another institution asks, and gets the data that this institution needs.
	// The exceptions of this node do not count then.
	Foreign *ForeignDetails
	// Institution is the caller's institution. Only its own identity checks count.
	Institution string
	// Now is the current time, if the caller has just read the clock. Many checks can share one
	// reading. If Now is zero, the check calls Config.Now.
	Now time.Time

	work *workspace
}

// Subject is one party or thing in a payment.
type Subject struct {
	Kind risk.Kind
	Role risk.Role
	// Asked has all tokens under which the subject could be listed: for each open epoch, and for
	// each prefix or parent domain in use. They include the domain of an e-mail address or a URL.
	Asked []risk.TokenLookup
}

func (q *Query) validate() error {
	if n := len(q.Subjects); n > risk.MaxSubjects {
		return badQuery("subjects", "%d are named; at most %d are allowed in one check", n, risk.MaxSubjects)
	}
	asked := 0
	for i := range q.Subjects {
		s := &q.Subjects[i]
		asked += len(s.Asked)
		switch {
		case !s.Kind.Valid():
			return badQuery(fmt.Sprintf("subjects[%d].kind", i), "%s is not known", s.Kind)
		case !s.Role.Valid():
			return badQuery(fmt.Sprintf("subjects[%d].role", i), "%s is not known; use payer, payee or other", s.Role)
		}
		for j := range s.Asked {
			if !s.Asked[j].Kind.Valid() {
				return badQuery(fmt.Sprintf("subjects[%d].asked[%d].kind", i, j), "%s is not known", s.Asked[j].Kind)
			}
		}
	}
	if asked > risk.MaxTokenLookups {
		return badQuery("subjects", "they ask for %d tokens; at most %d are allowed in one check: name fewer subjects", asked, risk.MaxTokenLookups)
	}
	if q.MaxAge < 0 {
		return badQuery("max_age", "is %v; give a positive duration", q.MaxAge)
	}
	return nil
}

func badQuery(field, format string, args ...any) error {
	return &QueryError{Field: field, Text: fmt.Sprintf(format, args...)}
}

// cachedAge is the last age of the data that was computed, with its inputs.
type cachedAge struct {
	now        time.Time
	completeAt *time.Time
	value      time.Duration
}

// workspace holds the intermediate results of one check. The next check reuses its memory.
type workspace struct {
	checker    *Checker
	view       *View
	exceptions *Exceptions // exceptions that count for the caller
	verdict    *risk.Verdict
	subjects   []Subject // of the query
	now        int64
	phase      risk.Phase
	age        cachedAge

	fingerprints []uint64 // fingerprints of the tokens, in the order of the query
	prefetched   uint64   // so that the compiler does not remove [filter.prefetch]

	facts           rules.Facts
	filledFacts     rules.FilledSubjects // the parts of facts that are set
	decision        rules.Decision
	inForce         []subjectListing
	matching        []*risk.ListingDetail // all listings of the current subject
	payee           payeeListings
	anyTally        tally
	roleTallies     [risk.Roles]tally
	kindTallies     [risk.Kinds]tally
	hasTallies      bool
	payment         subjectPayment
	partyHashes     [risk.Roles]uint64 // hashes of payer and payee; see partyHash
	countedSubjects []countedSubject

	programs       *period        // the programs of this check, also for Explain
	brakedDecision rules.Decision // of programs.brakeFallback
	otherDecision  rules.Decision // of a program that does not change the verdict
	beforeRules    risk.Advice    // the verdict's advice before the rules ran
	missedRule     *rules.Rule    // a rule that might match if the words were known
	firstDay       FirstDayPayment

	lookups uint64 // not in the shared counter yet
	asked   uint64 // tokens that were looked up in this check

	isRecheck bool // the payment was answered before; see [Checker.CheckAgain]
}

// subjectListing is a listing in force of one subject.
type subjectListing struct {
	*risk.ListingDetail
	subject int
}

// lookupBatch is the number of lookups that a query counts before it adds them to the shared counter.
const lookupBatch = 1024

func (w *workspace) countLookups() {
	w.lookups += w.asked
	if w.asked = 0; w.lookups >= lookupBatch {
		w.checker.counters.lookups.Add(w.lookups)
		w.lookups = 0
	}
}

// tally has the reporters of the listings of some subjects, so that each reporter counts once.
type tally struct {
	reporters []risk.ID
	victim    bool // a victim is listed under a risk type that is not a victim's
}

func (t *tally) addSuspect(about *rules.SubjectFacts, s *risk.ListingDetail) {
	it := &s.Listing.Item
	about.Suspect = true
	about.Black = about.Black || it.List == risk.ListBlack
	about.Hint = about.Hint || it.List == risk.ListHint
	about.Watch = about.Watch || it.List == risk.ListWatch
	if level := uint8(it.Level); about.Level == 0 || level != 0 && level < about.Level {
		about.Level = level // 1 is the gravest
	}
	if len(about.Codes) < rules.MaxCodes && !contains(about.Codes, it.Code) {
		about.Codes = append(about.Codes, it.Code)
	}
	if reporter := s.Report().Listing.Reporter; !contains(t.reporters, reporter) {
		t.reporters = append(t.reporters, reporter)
		about.Reporters++
	}
}

func (t *tally) reset() { t.reporters, t.victim = t.reporters[:0], false }

func contains[T comparable](list []T, one T) bool {
	for i := range list {
		if list[i] == one {
			return true
		}
	}
	return false
}

// resetTallies resets the tallies. Few checks use them, so few pay for this.
func (w *workspace) resetTallies() {
	if !w.hasTallies {
		return
	}
	w.hasTallies = false
	w.anyTally.reset()
	for i := range w.roleTallies {
		w.roleTallies[i].reset()
	}
	for i := range w.kindTallies {
		w.kindTallies[i].reset()
	}
}

// Facts returns the facts that rules have read in the last check of a query. They are valid until
// the next one, and must not be changed.
func (q *Query) Facts() *rules.Facts { return &q.work.facts }
