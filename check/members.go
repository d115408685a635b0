package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// Member answers a list membership query. It reports whether one of the subjects has a listing in
// force, other than as a victim. [Checker.Review] does the same and returns the reasons. If the
// view is stale, a negative answer is unreliable.
func (c *Checker) Member(q *Query, v *risk.Verdict) (listed, stale bool, err error) {
	if q.Payment.Purpose != 0 && q.Payment.Purpose != risk.PurposeScreening {
		err := c.Review(q, v)
		return isMember(v), v.Stale, err
	}
	view, now := c.Load(), c.config.Now()
	if view.source == nil {
		return false, false, ErrEmpty
	}
	at, surelyUnlisted := max(now.UnixMilli(), view.Time), true
	for i := range q.Subjects {
		for j := range q.Subjects[i].Asked {
			asked := &q.Subjects[i].Asked[j]
			fingerprint := c.hasher.fingerprintOf(asked.Kind, &asked.Token)
			if !view.filter.mayContain(fingerprint) {
				continue // most lookups end here, after one memory access
			}
			status := view.statusOf(fingerprint, asked, at)
			if status == Listed && !c.isPlaceholder(q, i, j) {
				return true, false, nil
			}
			surelyUnlisted = surelyUnlisted && status == Unlisted
		}
	}
	if surelyUnlisted {
		return false, c.isStaleAt(now), nil
	}
	return c.findMember(q, v)
}

// TokenStatus is the result of [Checker.LookupTokens] for one token.
type TokenStatus uint8

const (
	Unlisted     TokenStatus = iota // no listing in force
	Undetermined                    // possibly listed; call Member to find out
	Listed                          // a listing in force
)

// lookupBatchSize is the number of tokens looked up together, so that their CPU cache misses
// overlap. One miss costs as much as the rest of a lookup.
const lookupBatchSize = 32

// LookupTokens looks up many tokens in one view, without reading listings. It stores the status of
// asked[i] in statuses[i]. If the view is stale, Unlisted is unreliable.
func (c *Checker) LookupTokens(asked []risk.TokenLookup, statuses []TokenStatus) (stale bool, err error) {
	view, now := c.Load(), c.config.Now()
	if view.source == nil {
		return false, ErrEmpty
	}
	at := max(now.UnixMilli(), view.Time)
	var fingerprints [lookupBatchSize]uint64
	for len(asked) > 0 {
		n := min(len(asked), lookupBatchSize)
		for i := range n {
			fingerprints[i] = c.hasher.fingerprintOf(asked[i].Kind, &asked[i].Token)
		}
		view.filter.prefetch(fingerprints[:n])
		for i, fingerprint := range fingerprints[:n] {
			statuses[i] = Unlisted
			if view.filter.mayContain(fingerprint) {
				statuses[i] = Undetermined
				view.filter.base.prefetchEntry(fingerprint)
			}
		}
		for i, fingerprint := range fingerprints[:n] {
			if statuses[i] == Undetermined {
				statuses[i] = view.statusOf(fingerprint, &asked[i], at)
			}
		}
		asked, statuses = asked[n:], statuses[n:]
	}
	return c.isStaleAt(now), nil
}

// statusOf answers from the hint of a token that has passed the Bloom filter.
func (v *View) statusOf(fingerprint uint64, asked *risk.TokenLookup, now int64) TokenStatus {
	found, isIndexed := v.filter.find(fingerprint, Key{asked.Kind, asked.Token})
	switch hint := found.hint(); {
	case !isIndexed:
		return Unlisted
	case now < v.latestTime: // the network's time was set back
		return Undetermined
	case hint.IsMember(asked.Scope, now):
		return Listed
	case hint.IsNoMember(now) && found.sum() != 0: // without a checksum, two keys may share the slot
		return Unlisted
	}
	return Undetermined
}

// findMember reads the listings.
func (c *Checker) findMember(q *Query, v *risk.Verdict) (listed, stale bool, err error) {
	if err := c.lookupSubjects(q, v); err != nil {
		return false, false, err
	}
	q.work.countLookups()
	q.work.finish()
	return isMember(v), v.Stale, nil
}

// isMember reports whether a verdict includes a listing for someone other than a victim. Victims
// are excluded because callers reject a subject if the result is true. A damaged listing counts,
// because it may refer to a suspect.
func isMember(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool {
		return r.Rule == risk.ReasonDamage || r.Rule == "" && r.Part != risk.CaseRoleVictim
	})
}
