package check

import (
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/risk"
)

// Checker answers checks from the newest view.
type Checker struct {
	config Config
	hasher hasher

	members *members

	view       atomic.Pointer[View]
	completeAt atomic.Pointer[time.Time]

	building    atomic.Bool
	buildSignal chan struct{} // gets a value when the filter may need a build
	counters    counters
}

// New returns a checker without a state. Its checks return [ErrEmpty] until the first
// [Checker.Begin] or [Checker.Reset].
func New(config Config) (*Checker, error) {
	if err := config.complete(); err != nil {
		return nil, err
	}
	c := &Checker{config: config, hasher: newHasher(config.Seed), members: newMembers(config.Members), buildSignal: make(chan struct{}, 1)}
	c.view.Store(&View{
		policy: risk.DefaultPolicy(), protections: &risk.ProtectionIndex{}, exceptions: c.EmptyExceptions(), identities: c.EmptyExceptions(),
		filter: filter{recent: emptyLayer(), base: newIndex(nil, bloomBlocks(0))},
		rules:  noActiveRules,
		next:   make(chan struct{}),
	})
	return c, nil
}

// Batch has the changes of the state in one step of the ledger.
type Batch struct {
	Version uint64 // of the Source, after the step
	Head    risk.Head
	Time    int64 // the network's time, in Unix milliseconds

	// Linked has the keys with a new or a changed listing. Unlinked has the keys that have lost a
	// listing. Each key has the change of its sum. A key can be in a list several times, and in
	// both lists. Unlinked keys can still have other listings, so the checker looks them up in the
	// Source.
	Linked   []KeySum
	Unlinked []KeySum

	// Rules has the active rule set, followed by older ones in case it does not compile. It is
	// empty if this set and the fields that go with it have not changed. Version 0 means that there
	// is none.
	Rules []RuleSet

	// Off has the rules of the active set that are turned off. It is read only if Rules is set.
	Off []RuleOff

	// FormerSet is the set that was active before Rules[0]. On the first day of Rules[0], it runs
	// too. So the checker finds the payments that only the new rules stop; see
	// [Config.OnFirstDayPayment]. Braked rules run in their version from FormerSet, even after that
	// day; see [Checker.Brake]. Version 0 means that there is no former set, so no rule can be
	// braked. All fields from FormerSet to StagedSet are read only if Rules is set.
	FormerSet RuleSet
	// FormerRulesOff has the rules of FormerSet that are turned off.
	FormerRulesOff []RuleOff
	// ActiveSince is the time when Rules[0] came into force, in Unix milliseconds. It is zero
	// without FormerSet.
	ActiveSince int64
	// StopLimitPPM is the share of all payments, in millionths, that Rules[0] is allowed to stop in
	// addition to the payments that FormerSet stops.
	StopLimitPPM uint32
	// StagedSet is a set that runs in shadow beside Rules[0]; version 0 means none.
	StagedSet RuleSet

	// Policy is nil if the active policy has not changed.
	Policy *risk.Policy

	// Protocol is the protocol in force. It is zero if the protocol has not changed.
	Protocol uint32

	// Protected has all protections. It is nil if they have not changed.
	Protected []*risk.ProtectionDetail
}

// KeySum is a key with its sum, or with the change of its sum.
type KeySum struct {
	Key
	Sum ListingChecksum
}

// RuleSet is the text of a rule set, with the version that the network has given to it.
type RuleSet struct {
	Version uint32
	Text    []byte
}

// ApplyBatch updates the view with a batch. Batches must come in the order of their versions. A batch
// that is older than the view has no effect.
func (c *Checker) ApplyBatch(b Batch) {
	old := c.Load()
	if b.Version < old.Version {
		return
	}
	listed, gone := c.computeChanges(old, &b)
	sets := c.compileRules(old.rules, &b)
	step := c.members.invalidate(c.hasher, &b)
	var from, to *layer // computed again only if the layer has changed
	c.change(func(v *View) bool {
		if v.filter.recent != from {
			from = v.filter.recent
			to = from.with(c.hasher, listed, gone)
		}
		v.update(&b, sets)
		v.filter.recent, v.step = to, step
		return true
	})
	if c.needsBuild() {
		c.signalBuild()
	}
}

// signalBuild tells Run to test whether a build is needed.
func (c *Checker) signalBuild() {
	select {
	case c.buildSignal <- struct{}{}:
	default: // Run has not seen the last signal yet
	}
}

// needsBuild reports whether the filter must be built, because it never was or because there are enough
// changes.
func (c *Checker) needsBuild() bool {
	f := &c.Load().filter
	return f.base.isUnknown || f.recent.size() >= c.config.recentKeys(len(f.base.fingerprints))
}

// computeChanges returns the keys of a batch with their new sums, and separately the keys that have no
// listings any more.
func (c *Checker) computeChanges(old *View, b *Batch) (listed []KeySum, gone []Key) {
	added := make(map[Key]ListingChecksum, len(b.Linked)+len(b.Unlinked))
	for _, t := range b.Linked {
		added[t.Key] += t.Sum
	}
	lost := make(map[Key]bool, len(b.Unlinked))
	for _, t := range b.Unlinked {
		added[t.Key] += t.Sum
		lost[t.Key] = true
	}
	for k, sum := range added {
		if known, before := old.filter.lookup(c.hasher.fingerprint(k), k); known == hit && before == 0 {
			sum = 0
		} else {
			sum += before
		}
		if sum == 0 && lost[k] && isGone(old.source, b.Version, k) {
			gone = append(gone, k)
		} else {
			listed = append(listed, KeySum{k, sum})
		}
	}
	return listed, gone
}

// isGone reports whether a key has no listings. If the Source cannot be read, the key stays in the
// filter. At worst this causes an alarm, but no listing is missed.
func isGone(source Source, version uint64, k Key) bool {
	if source == nil {
		return false
	}
	left, _, err := source.Standing(version, k.Kind, k.Token)
	return err == nil && len(left) == 0
}

// update updates everything in the view except the filter.
func (v *View) update(b *Batch, sets *nextRules) {
	v.Version, v.Head, v.Time = b.Version, b.Head, b.Time
	if b.Policy != nil {
		v.policy = b.Policy
	}
	if b.Protocol != 0 {
		v.protocol = b.Protocol
	}
	if b.Protected != nil {
		v.protections = risk.NewProtectionIndex(b.Protected)
	}
	if sets != nil {
		v.rules = sets.replace(v.rules)
		v.RulesVersion, v.Program, v.ProgramVersion = b.Rules[0].Version, v.rules.program, 0
		if v.Program != nil {
			v.ProgramVersion = v.Program.Version
		}
	}
}

// MarkViewComplete records the last time when the view was known to be complete. It is complete if it has
// everything that a leader with a quorum had committed.
func (c *Checker) MarkViewComplete(at time.Time) { c.completeAt.Store(&at) }

// Age returns the time since the view was known to be complete. If it never was, Age returns the
// longest duration.
func (c *Checker) Age() time.Duration { return c.ageAt(c.config.Now()) }

// ageAt measures the age by the monotonic clock and by the wall clock, and returns the larger one.
// The monotonic clock stands still while the machine sleeps, and the wall clock can be set back.
func (c *Checker) ageAt(now time.Time) time.Duration {
	at := c.completeAt.Load()
	if at == nil {
		return 1<<63 - 1
	}
	return max(0, now.Sub(*at), now.Round(0).Sub(at.Round(0)))
}
