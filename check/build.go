package check

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"github.com/risknet/risknet/risk"
)

// Run builds a new base whenever enough changes have gathered above it, until ctx ends. If a build
// fails, the old base stays, and Run tries again after a pause.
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
	pinned, err := c.freezeRecent()
	if err != nil {
		return err
	}
	source := pinned.source
	if pinned.filter.base.isUnknown { // this is the first build
		source = c.limitMemory(source)
	}
	base, err := c.build(ctx, source, pinned.Version)
	if err == nil && !c.installBase(pinned, base) {
		err = errSuperseded
	}
	if err != nil {
		c.thawRecent(pinned)
		return c.reportBuildError(ctx, err)
	}
	c.counters.builds.Add(1)
	return nil
}

// reportBuildError counts and reports a failed build, unless it was stopped, or became useless
// because of a new state.
func (c *Checker) reportBuildError(ctx context.Context, err error) error {
	if ctx.Err() == nil && !errors.Is(err, errSuperseded) {
		c.counters.buildsFailed.Add(1)
		err = &BuildError{err}
		c.config.Alarm(err)
	}
	return err
}

// freezeRecent sets the recent layer aside before a build. Changes that the build does not see then
// go into a new recent layer. It returns the view whose state the new base will have.
func (c *Checker) freezeRecent() (*View, error) {
	var pinned *View
	c.change(func(v *View) bool {
		if pinned = nil; v.source == nil {
			return false
		}
		pinned = v
		v.filter.frozen, v.filter.recent = v.filter.recent, emptyLayer()
		return true
	})
	if pinned == nil {
		return nil, ErrEmpty
	}
	return pinned, nil
}

// installBase replaces the old base and the frozen layer by a new base.
func (c *Checker) installBase(pinned *View, base *index) bool {
	return c.change(func(v *View) bool {
		if v.generation != pinned.generation {
			return false
		}
		if v.filter.base.isUnknown {
			base.readCount = 0 // changes since then have no sums, so they cannot be folded into this base
		}
		v.filter.base, v.filter.frozen = base, nil
		return true
	})
}

// thawRecent merges the frozen layer and the changes since then into one layer again.
func (c *Checker) thawRecent(pinned *View) {
	c.change(func(v *View) bool {
		if v.generation != pinned.generation {
			return false // a reset has removed the frozen layer
		}
		v.filter.recent, v.filter.frozen = v.filter.recent.mergeOver(c.hasher, v.filter.frozen), nil
		return true
	})
}

// Begin sets the first state of a checker. Checks work at once. Until [Checker.Run] has built the
// filter, they look up every token in the Source, which is slow but correct.
func (c *Checker) Begin(source Source, b Batch) {
	c.replaceState(source, &b, unknownIndex())
	c.signalBuild()
}

// Reset replaces the state by another one, such as a restored image, and by the Source that has it.
// It builds the whole filter before it changes the view. Until then, checks use the old view and
// its Source. The batch has the position of the new state; its Linked and Unlinked are ignored.
// After an error, nothing has changed.
func (c *Checker) Reset(ctx context.Context, source Source, b Batch) error {
	base, err := c.build(ctx, c.limitMemory(source), b.Version)
	if err != nil {
		return c.reportBuildError(ctx, err)
	}
	c.replaceState(source, &b, base)
	c.counters.builds.Add(1)
	return nil
}

// replaceState makes a view of another state.
func (c *Checker) replaceState(source Source, b *Batch, base *index) {
	sets := c.compileRules(c.Load().rules, b)
	step := c.members.invalidateAll()
	c.change(func(v *View) bool {
		v.update(b, sets)
		v.source, v.generation, v.step = source, v.generation+1, step
		v.filter = filter{recent: emptyLayer(), base: base}
		return true
	})
}

// surelyContains reports whether a fingerprint that may be in the filter certainly is. As long as
// the base is unknown, only the layers above it can tell.
func (f *filter) surelyContains(p uint64) bool {
	if !f.base.isUnknown {
		return true
	}
	_, recent := f.recent.added.find(p)
	if !recent && f.frozen != nil {
		_, recent = f.frozen.added.find(p)
	}
	return recent
}

// build reads all keys of a version, and verifies that the new index has each of them. The Source
// must notice if keys are missing there.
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
	base.readCount = len(base.fingerprints)
	if err := builder.verify(base); err != nil {
		return nil, err
	}
	c.counters.measured.Store(math.Float64bits(measureFalsePositives(base)))
	return base, nil
}

// stopIfDone wraps a function for a scan, so that the scan stops soon after ctx ends.
func stopIfDone(ctx context.Context, do func(KeySum) error) func(risk.Kind, risk.Token, ListingChecksum) error {
	const often = 1024
	n := 0
	return func(kind risk.Kind, token risk.Token, sum ListingChecksum) error {
		if n++; n%often == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		return do(KeySum{Key{kind, token}, sum})
	}
}

// measureFalsePositives returns the share of random fingerprints that the filter lets through. With
// 2^17 of them, a rate of 0.1% is measured to within a tenth. Small sets are built often, so they
// are measured with fewer.
func measureFalsePositives(x *index) float64 {
	probes, passed := min(1<<17, 1024+16*len(x.fingerprints)), 0
	for range probes {
		if x.mayContain(rand.Uint64()) {
			passed++
		}
	}
	return float64(passed) / float64(probes)
}
