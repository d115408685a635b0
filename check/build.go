package check

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"github.com/risknet/risknet/risk"
)

// Run maintains the filter of listed keys until ctx is done. The filter consists of a large base
// index and layers of recent changes. Run updates the base whenever enough changes have
// accumulated. If a build fails, Run keeps the old base and retries after a pause.
func (c *Checker) Run(ctx context.Context) {
	for {
		select {
		case <-c.buildSignal:
		case <-ctx.Done():
			return
		}
		for c.needsBuild() && c.updateBase(ctx) != nil {
			pause := time.NewTimer(c.config.RetryAfter)
			select {
			case <-pause.C:
			case <-ctx.Done():
				pause.Stop()
				return
			}
		}
	}
}

// Rebuild builds a new base from the Source, at the version of the newest view. Checks and ApplyBatch
// continue meanwhile. Only one build can run at a time.
func (c *Checker) Rebuild(ctx context.Context) error {
	if !c.building.CompareAndSwap(false, true) {
		return ErrBusy
	}
	defer c.building.Store(false)
	viewAtStart, err := c.freezeRecent()
	if err != nil {
		return err
	}
	source := viewAtStart.source
	if viewAtStart.filter.base.isUnbuilt { // this is the first build
		source = c.limitMemory(source)
	}
	base, err := c.build(ctx, source, viewAtStart.Version)
	if err == nil {
		base.inheritHints(&viewAtStart.filter)
		if !c.installBase(viewAtStart, base) {
			err = errSuperseded
		}
	}
	if err != nil {
		c.thawRecent(viewAtStart)
		return c.reportBuildError(ctx, err)
	}
	if viewAtStart.filter.base.isUnbuilt || viewAtStart.filter.base.hints == nil {
		signal(c.warmSignal)
	}
	c.counters.builds.Add(1)
	return nil
}

// reportBuildError counts a failed build and raises an alarm, unless the build was canceled or
// superseded by a new state.
func (c *Checker) reportBuildError(ctx context.Context, err error) error {
	if ctx.Err() == nil && !errors.Is(err, errSuperseded) {
		c.counters.buildsFailed.Add(1)
		err = &BuildError{err}
		c.config.Alarm(err)
	}
	return err
}

// freezeRecent sets the recent layer aside before a build. Later changes go into a new recent
// layer. The returned view is the one to build from.
func (c *Checker) freezeRecent() (*View, error) {
	var viewAtStart *View
	c.updateView(func(v *View) bool {
		if viewAtStart = nil; v.source == nil {
			return false
		}
		viewAtStart = v
		v.filter.frozen, v.filter.recent = v.filter.recent, emptyLayer()
		return true
	})
	if viewAtStart == nil {
		return nil, ErrEmpty
	}
	return viewAtStart, nil
}

// installBase replaces the old base and the frozen layer with a new base.
func (c *Checker) installBase(viewAtStart *View, base *index) bool {
	return c.updateView(func(v *View) bool {
		if v.generation != viewAtStart.generation {
			return false
		}
		if v.filter.base.isUnbuilt {
			base.sizeAtFullBuild = 0 // force a full rebuild: changes made during this build lack checksums
		}
		v.filter.base, v.filter.frozen = base, nil
		return true
	})
}

// thawRecent undoes freezeRecent by merging the frozen layer with the later changes.
func (c *Checker) thawRecent(viewAtStart *View) {
	c.updateView(func(v *View) bool {
		if v.generation != viewAtStart.generation {
			return false // a reset has removed the frozen layer
		}
		v.filter.recent, v.filter.frozen = v.filter.recent.mergeOver(c.hasher, v.filter.frozen), nil
		return true
	})
}

// Begin sets the checker's initial state. Checks work immediately. Until [Checker.Run] has built
// the filter, they look up every token in the Source, which is slow but correct.
func (c *Checker) Begin(source Source, b Batch) {
	c.replaceState(source, &b, unbuiltIndex())
	c.signalBuild()
}

// Reset switches the checker to the state in source, such as a restored snapshot. It builds the
// whole filter before it changes the view. Until then, checks use the old view and its Source. The
// batch b specifies the new state's ledger position; b.Linked and b.Unlinked are ignored. On error,
// the checker is unchanged.
func (c *Checker) Reset(ctx context.Context, source Source, b Batch) error {
	base, err := c.build(ctx, c.limitMemory(source), b.Version)
	if err != nil {
		return c.reportBuildError(ctx, err)
	}
	c.replaceState(source, &b, base)
	signal(c.warmSignal)
	c.counters.builds.Add(1)
	return nil
}

// replaceState installs a view of a new state.
func (c *Checker) replaceState(source Source, b *Batch, base *index) {
	sets := c.compileRules(c.Load().rules, b)
	c.updateView(func(v *View) bool {
		v.update(b, sets)
		v.source, v.generation, v.latestTime = source, v.generation+1, b.Time
		v.filter = filter{recent: emptyLayer(), base: base}
		return true
	})
}

// surelyContains reports whether a filter match for fingerprint p is reliable. Until the base is
// built, it matches everything, so only a match in a layer of changes is reliable.
func (f *filter) surelyContains(p uint64) bool {
	if !f.base.isUnbuilt {
		return true
	}
	_, recent := f.recent.added.find(p)
	if !recent && f.frozen != nil {
		_, recent = f.frozen.added.find(p)
	}
	return recent
}

// build indexes all keys of a version, and verifies that the new index contains each of them.
// Detecting keys that are missing from storage is the Source's responsibility.
func (c *Checker) build(ctx context.Context, source Source, version uint64) (*index, error) {
	var builder indexBuilder
	err := source.Tokens(version, stopIfDone(ctx, func(t KeySum) error {
		builder.add(c.hasher.fingerprint(t.Key), t.Sum)
		return nil
	}))
	if err != nil {
		return nil, err
	}
	base := builder.build()
	base.sizeAtFullBuild = len(base.fingerprints)
	if err := builder.verify(base); err != nil {
		return nil, err
	}
	if c.hasRoomForHints(len(base.fingerprints)) {
		base.hints = make([]uint64, len(base.fingerprints))
	}
	c.counters.falsePositiveRateBits.Store(math.Float64bits(measureFalsePositives(base)))
	return base, nil
}

// stopIfDone wraps a scan callback so that the scan stops soon after ctx is done.
func stopIfDone(ctx context.Context, do func(KeySum) error) func(risk.Kind, risk.Token, ListingChecksum) error {
	const keysPerPoll = 1024
	n := 0
	return func(kind risk.Kind, token risk.Token, sum ListingChecksum) error {
		if n++; n%keysPerPoll == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		return do(KeySum{Key{kind, token}, sum})
	}
}

// measureFalsePositives returns the share of random fingerprints that the filter lets through. With
// 2^17 probes, a rate of 0.1% is measured with a relative error of about 10%. Small sets are
// rebuilt often, so they get fewer probes.
func measureFalsePositives(x *index) float64 {
	probes, passed := min(1<<17, 1024+16*len(x.fingerprints)), 0
	for range probes {
		if x.mayContain(rand.Uint64()) {
			passed++
		}
	}
	return float64(passed) / float64(probes)
}
