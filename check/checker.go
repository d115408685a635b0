package check

import (
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listinghint"
)

// Checker answers checks from the newest view.
type Checker struct {
	config Config
	hasher hasher

	view           atomic.Pointer[View]
	viewCompleteAt atomic.Pointer[time.Time]        // see MarkViewComplete
	lastGood       atomic.Pointer[LastGoodCopy]     // may be nil
	ownControls    atomic.Pointer[OwnControlsState] // nil while they are complete, and cannot become old
	onHidden       atomic.Pointer[func(HiddenKey)]  // may be nil

	building    atomic.Bool
	buildSignal chan struct{} // signaled when the filter may need a build
	warmSignal  chan struct{} // signaled when a new base lacks hints
	counters    statistics
}

// New returns a checker without a state. Its checks return [ErrEmpty] until [Checker.Begin] or
// [Checker.Reset] is called.
func New(config Config) (*Checker, error) {
	if err := config.applyDefaultsAndValidate(); err != nil {
		return nil, err
	}
	i18n.Preload() // reasons have a Chinese text, and no check should wait for the catalogue
	c := &Checker{config: config, hasher: newHasher(config.Seed), buildSignal: make(chan struct{}, 1), warmSignal: make(chan struct{}, 1)}
	c.view.Store(&View{
		protocol: risk.ProtocolVersion,
		policy:   risk.DefaultPolicy(), protections: &risk.ProtectionIndex{}, exceptions: c.EmptyExceptions(), identities: c.EmptyExceptions(),
		filter: filter{recent: emptyLayer(), base: newIndex(nil, bloomBlocks(0))},
		rules:  noActiveRules,
		next:   make(chan struct{}),
	})
	return c, nil
}

// Batch holds the state changes from one ledger update.
type Batch struct {
	Version uint64 // the Source's version after the update
	Head    risk.Head
	Time    int64 // the network's time, in Unix milliseconds

	// Linked holds the keys to which a new or changed listing was attached. Unlinked holds the keys
	// from which a listing was detached. Each Sum is a delta to add to the key's checksum. A key may
	// appear more than once, and in both lists. Unlinked keys can still have other listings, so the
	// checker looks them up in the Source.
	Linked   []KeySum
	Unlinked []KeySum
	// Hints[i] describes the listing of Linked[i]. It is for this module's use, and may be nil.
	Hints []listinghint.Change

	// Rules holds the active rule set, followed by older sets to use if it does not compile. Rules is
	// empty if neither the active set nor the related fields below have changed. Version 0 means that
	// no set is active.
	Rules []RuleSet

	// Off lists the active set's rules that are turned off. It is read only if Rules is set.
	Off []RuleOff

	// FormerSet is the set that was active before Rules[0]. Both sets run during the new set's first
	// day, to find the payments that only the new rules stop; see [Config.OnFirstDayPayment]. A
	// braked rule is replaced by its version in FormerSet, even after that day; see [Checker.Brake].
	// Version 0 means that there is no former set, so no rule can be braked. All fields from
	// FormerSet to StagedSet are read only if Rules is set.
	FormerSet RuleSet
	// FormerRulesOff lists the disabled rules of FormerSet.
	FormerRulesOff []RuleOff
	// ActiveSince is the time when Rules[0] came into force, in Unix milliseconds. It is zero if
	// there is no former set.
	ActiveSince int64
	// StopLimitPPM is the share of payments that Rules[0] may stop beyond what FormerSet stops, in
	// parts per million.
	StopLimitPPM uint32
	// StagedSet is a trial set that runs alongside Rules[0] without affecting the advice. Version 0
	// means none.
	StagedSet RuleSet

	// Policy is nil if the active policy has not changed.
	Policy *risk.Policy

	// Protocol is the network's protocol version, or zero if it has not changed. A new checker assumes the newest.
	Protocol uint32

	// Protected lists all protections, or is nil if they have not changed.
	Protected []*risk.ProtectionDetail
}

// KeySum pairs a key with the checksum of its listings, or with a delta to that checksum.
type KeySum struct {
	Key
	Sum ListingChecksum
}

// RuleSet is the text of a rule set, with the version number assigned by the network.
type RuleSet struct {
	Version uint32
	Text    []byte
}

// ApplyBatch updates the view with a batch. Batches must be applied in version order. A batch that
// is older than the view has no effect.
func (c *Checker) ApplyBatch(b Batch) {
	old := c.Load()
	if b.Version < old.Version {
		return
	}
	listed, gone := c.computeChanges(old, &b)
	sets := c.compileRules(old.rules, &b)
	var from, to *layer // cached across retries, unless the recent layer changes
	c.updateView(func(v *View) bool {
		if v.filter.recent != from {
			from = v.filter.recent
			to = from.with(c.hasher, listed, gone)
		}
		v.update(&b, sets)
		v.filter.recent = to
		return true
	})
	if c.needsBuild() {
		c.signalBuild()
	}
}

// signalBuild wakes Run to check whether a build is needed.
func (c *Checker) signalBuild() { signal(c.buildSignal) }

func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default: // the receiver has not seen the last signal yet
	}
}

// needsBuild reports whether the filter must be built, either for the first time or because enough
// changes have accumulated.
func (c *Checker) needsBuild() bool {
	f := &c.Load().filter
	return f.base.isUnbuilt || f.recent.size() >= c.config.recentKeys(len(f.base.fingerprints))
}

// listingChange is the effect of a batch on one key.
type listingChange struct {
	delta       ListingChecksum
	written     listinghint.Hint // of the listings that the batch has written
	hasWritten  bool
	hasModified bool // a listing from before the batch was changed, replaced or removed
	hasRemoved  bool
}

func changesByKey(b *Batch) map[Key]listingChange {
	changes := make(map[Key]listingChange, len(b.Linked)+len(b.Unlinked))
	for i, t := range b.Linked {
		var listing listinghint.Change
		if len(b.Hints) == len(b.Linked) {
			listing = b.Hints[i]
		}
		change := changes[t.Key]
		if change.hasWritten {
			listing.Hint = listing.Hint.With(change.written)
		}
		change.delta += t.Sum
		change.written, change.hasWritten = listing.Hint, true
		change.hasModified = change.hasModified || !listing.IsNew
		changes[t.Key] = change
	}
	for _, t := range b.Unlinked {
		change := changes[t.Key]
		change.delta += t.Sum
		change.hasModified, change.hasRemoved = true, true
		changes[t.Key] = change
	}
	return changes
}

// hintAfter returns the hint of a key that was listed before the batch.
func (c *listingChange) hintAfter(before listinghint.Hint) listinghint.Hint {
	switch {
	case !c.hasModified:
		return before.With(c.written)
	case before.IsSole():
		return c.written
	default: // the old expiry may be that of the modified listing
		return listinghint.Unknown.With(c.written)
	}
}

// computeChanges splits a batch's keys into those that are listed, with their new checksums and hints, and
// those that no longer have listings.
func (c *Checker) computeChanges(old *View, b *Batch) (listed []listedKey, gone []Key) {
	changes := changesByKey(b)
	listed = make([]listedKey, 0, len(changes))
	for k, change := range changes {
		sum, hint := change.delta, change.written
		if result, before := old.filter.lookup(c.hasher.fingerprint(k), k); result == hit {
			sum, hint = sum+before.sum(), change.hintAfter(before.hint())
			if before.sum() == 0 {
				sum = 0 // an unknown checksum stays unknown
			}
		}
		if sum == 0 && change.hasRemoved && isGone(old.source, b.Version, k) {
			gone = append(gone, k)
		} else {
			listed = append(listed, listedKey{KeySum{k, sum}, hint})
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
	listings, _, err := source.Standing(version, k.Kind, k.Token)
	return err == nil && len(listings) == 0
}

// update applies a batch to everything in the view except the filter.
func (v *View) update(b *Batch, sets *nextRules) {
	v.Version, v.Head, v.Time = b.Version, b.Head, b.Time
	v.latestTime = max(v.latestTime, b.Time)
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
