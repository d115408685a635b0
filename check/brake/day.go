package brake

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// DayCounter counts payments on the first day of a rule set, and identifies ("blames") the rules
// that stop too many of them. It counts only payments of known payers, meaning those who have paid
// before.
//
// A statistical test measures the evidence that the set stops too many payments. Each counted stop
// raises the evidence, and each passed payment lowers it. When the evidence is strong enough, the
// brake trips and rules are blamed. The file evidence.go explains the test.
//
// A DayCounter is safe for concurrent use. A payment that passes costs one atomic addition.
type DayCounter struct {
	passedPayments atomic.Uint64

	mu               sync.Mutex
	evidence         sequentialTest // the state of the statistical test
	seenPayers       *Payers        // payers with a stopped payment; each counts once
	countedStops     []stop         // recent stops that count as evidence
	passedAtLastStop uint64         // passedPayments at the last counted stop

	// pendingPasses counts the payments of stops that recount has dropped. They are treated as passed,
	// and are added to the next counted stop.
	pendingPasses uint64

	blamed          []string
	stoppedPayments uint64
	stoppedPayers   uint64
	byRule          map[string]uint64 // stopped payers per rule
}

// stop is a stopped payment that counts as evidence.
type stop struct {
	passedPayments uint64 // payments that passed since the previous counted stop
	payee          uint64
	rules          []string
}

const (
	seenPayersCapacity = 1 << 17

	// keptStopCount is the number of recent stops that are kept when older stops are discarded. A few
	// hundred stops are enough to find the harmful rules, even if the set stops only 1.5 times as
	// many payments as its limit allows.
	keptStopCount = 1 << 13
)

// NewDayCounter returns a counter for a new rule set. The new set may stop payments that the
// previous set allowed. stopLimit is their largest permitted share of all payments, in parts per
// million. Values below 100 are treated as 100.
func NewDayCounter(stopLimit uint32) *DayCounter { return newDayCounter(stopLimit, seenPayersCapacity) }

func newDayCounter(stopLimit uint32, capacity int) *DayCounter {
	return &DayCounter{evidence: newSequentialTest(stopLimit), seenPayers: NewPayers(capacity), byRule: map[string]uint64{}}
}

// Add counts one payment of a known payer. payee is 0 if the payment has no payee. stoppingRules
// lists the rules that stop the payment. It must be empty if the previous set would stop the
// payment too.
//
// If the set clearly exceeds its limit, Add returns the rules responsible. Each rule is returned
// only once. The caller must then revert these rules to their previous version.
func (d *DayCounter) Add(payer, payee uint64, stoppingRules []string) (blamed []string) {
	if len(stoppingRules) == 0 {
		d.passedPayments.Add(1)
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.allBlamed(stoppingRules) {
		return nil // the payment was checked before the rules were reverted
	}
	d.stoppedPayments++
	if !d.seenPayers.add(payer) {
		return nil
	}
	d.stoppedPayers++
	for _, rule := range stoppingRules {
		d.byRule[rule]++
	}
	if !d.isPayeeNewInWindow(payee) {
		return nil
	}
	passed := d.passedPayments.Load()
	s := stop{passedPayments: passed - d.passedAtLastStop + d.pendingPasses, payee: payee, rules: slices.Clone(stoppingRules)}
	d.passedAtLastStop, d.pendingPasses = passed, 0
	if d.addEvidence(s) < evidenceToTrip || len(d.countedStops) < minStopsToTrip {
		return nil
	}
	return d.blame()
}

// allBlamed reports whether every rule in rules has already been blamed.
func (d *DayCounter) allBlamed(rules []string) bool {
	return !slices.ContainsFunc(rules, func(rule string) bool { return !slices.Contains(d.blamed, rule) })
}

// isPayeeNewInWindow reports whether payee is absent from the latest counted stops, or is 0. If
// not, the stop is not evidence. This keeps a single payee from tripping the brake.
func (d *DayCounter) isPayeeNewInWindow(payee uint64) bool {
	latestStops := d.countedStops[max(0, len(d.countedStops)-payeeWindow+1):]
	return payee == 0 || !slices.ContainsFunc(latestStops, func(s stop) bool { return s.payee == payee })
}

// addEvidence records a stop and returns the strength of the evidence so far; see evidence.go.
func (d *DayCounter) addEvidence(s stop) (evidence float64) {
	if len(d.countedStops) == 2*keptStopCount {
		d.countedStops = slices.Clone(d.countedStops[keptStopCount:])
	}
	d.countedStops = append(d.countedStops, s)
	return d.evidence.addStop(s.passedPayments, d.passedAtLastStop+d.stoppedPayments)
}

// blame identifies and returns the harmful rules. It then recomputes the evidence as if these rules
// had never stopped a payment.
func (d *DayCounter) blame() []string {
	harmfulStops := d.countedStops[d.findHarmStart():]
	payments := uint64(len(harmfulStops))
	for _, s := range harmfulStops[1:] {
		payments += s.passedPayments
	}
	blamedBefore := len(d.blamed)
	for {
		var remaining uint64
		stopsByRule := map[string]uint64{}
		for _, s := range harmfulStops {
			if d.allBlamed(s.rules) {
				continue
			}
			remaining++
			for _, rule := range s.rules {
				if !slices.Contains(d.blamed, rule) {
					stopsByRule[rule]++
				}
			}
		}
		if remaining == 0 || len(d.blamed) > blamedBefore && d.evidence.maxEvidence(remaining, payments) < evidenceToBlameAnotherRule {
			break
		}
		d.blamed = append(d.blamed, sortByStops(stopsByRule)[0].Rule)
	}
	d.recount()
	return slices.Clone(d.blamed[blamedBefore:])
}

// findHarmStart estimates the index in countedStops at which the set began to exceed its limit. It
// picks the suffix with the strongest evidence.
func (d *DayCounter) findHarmStart() (first int) {
	maxSum := 0.0
	for _, b := range d.evidence {
		sum := 0.0
		for i, s := range slices.Backward(d.countedStops) {
			if sum += b.logStop; sum > maxSum {
				maxSum, first = sum, i
			}
			sum += b.logPass * float64(s.passedPayments)
		}
	}
	return first
}

// recount rebuilds the evidence from countedStops. If all rules that stopped a payment have been
// blamed, the payment now counts as passed.
func (d *DayCounter) recount() {
	oldStops := d.countedStops
	d.countedStops = nil
	for i := range d.evidence {
		d.evidence[i].capital = 0
	}
	for _, s := range oldStops {
		s.passedPayments += d.pendingPasses
		if d.allBlamed(s.rules) || !d.isPayeeNewInWindow(s.payee) {
			d.pendingPasses = s.passedPayments + 1
			continue
		}
		d.pendingPasses = 0
		d.addEvidence(s)
	}
}

// Figures is a snapshot of a [DayCounter].
type Figures struct {
	Payments uint64 // payments of known payers
	Stopped  uint64 // payers stopped by the new set but not by the previous set
	ByRule   []RuleStops
}

// RuleStops is the number of payers stopped by a rule.
type RuleStops struct {
	Rule    string
	Stopped uint64
}

// Figures returns the counts so far. The rule with the most stopped payers comes first.
func (d *DayCounter) Figures() Figures {
	d.mu.Lock()
	defer d.mu.Unlock()
	return Figures{
		Payments: d.passedPayments.Load() + d.stoppedPayments,
		Stopped:  d.stoppedPayers,
		ByRule:   sortByStops(d.byRule),
	}
}

func sortByStops(stopsByRule map[string]uint64) []RuleStops {
	sorted := make([]RuleStops, 0, len(stopsByRule))
	for _, rule := range slices.Sorted(maps.Keys(stopsByRule)) {
		sorted = append(sorted, RuleStops{Rule: rule, Stopped: stopsByRule[rule]})
	}
	slices.SortStableFunc(sorted, func(a, b RuleStops) int { return cmp.Compare(b.Stopped, a.Stopped) })
	return sorted
}
