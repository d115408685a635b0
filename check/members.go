package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// Member answers a list membership query. It reports whether one of the subjects has a listing in
// force, other than as a victim. For the institution's own callers, a block of its own counts too, and a listing
// that an exception replaces does not. If the view is stale, a negative answer is unreliable.
func (c *Checker) Member(q *Query, v *risk.Verdict) (listed, stale bool, err error) {
	isOwn := c.exceptionsApplyTo(q)
	areControlsMissing := isOwn && c.areOwnControlsMissing()
	view, now := c.Load(), c.config.Now()
	if view.source == nil {
		return false, false, ErrEmpty
	}
	isScreening := q.Payment.Purpose == 0 || q.Payment.Purpose == risk.PurposeScreening
	if !isScreening || areControlsMissing || isOwn && view.hasOwnControls() {
		return c.findMember(q, v)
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
	Listed                          // a listing or a block in force
	Excepted                        // an exception may replace the listings of the subject's other tokens too; call Member
)

// lookupBatchSize is the number of tokens looked up together, so that their CPU cache misses
// overlap. One miss costs as much as the rest of a lookup.
const lookupBatchSize = 32

// LookupTokens looks up many tokens in one view, without reading listings. It stores the status of
// asked[i] in statuses[i]. institution is the caller's, as in [Query]. If the view is stale, Unlisted is unreliable.
func (c *Checker) LookupTokens(institution string, asked []risk.TokenLookup, statuses []TokenStatus) (stale bool, err error) {
	isOwn := c.isOwnInstitution(institution)
	areControlsMissing := isOwn && c.areOwnControlsMissing() // before the view; see workspace.loadOwnControls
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
		if isOwn && view.hasOwnControls() {
			view.applyOwnControls(fingerprints[:n], asked, statuses, now.UnixMilli())
		}
		asked, statuses = asked[n:], statuses[n:]
	}
	return areControlsMissing || c.isStaleAt(now), nil
}

func (c *Checker) areOwnControlsMissing() bool {
	state := c.ownControls.Load()
	return state != nil && state.AreMissing
}

func (v *View) hasOwnControls() bool { return v.exceptions.filter != nil || v.ownLists != nil }

// applyOwnControls corrects the statuses of a batch of tokens by the institution's own lists and exceptions.
func (v *View) applyOwnControls(fingerprints []uint64, asked []risk.TokenLookup, statuses []TokenStatus, nodeTime int64) {
	if lists := v.ownLists; lists != nil {
		lists.blocks.prefetch(fingerprints)
		for i, fingerprint := range fingerprints {
			if lists.blocks.bloomMayContain(fingerprint) && statuses[i] != Listed && lists.hasBlock(fingerprint, Key{asked[i].Kind, asked[i].Token}, nodeTime) {
				statuses[i] = Listed
			}
		}
	}
	if v.exceptions.filter == nil {
		return
	}
	v.exceptions.filter.prefetch(fingerprints)
	for i, fingerprint := range fingerprints {
		if e, isInForce := v.exceptions.find(fingerprint, Key{asked[i].Kind, asked[i].Token}, nodeTime); isInForce && !e.HasListing() {
			statuses[i] = Excepted
		} else if statuses[i] == Unlisted && (isInForce || v.filter.mayContain(fingerprint) && v.hasSecondException(&asked[i])) {
			statuses[i] = Undetermined // an import's advice can block a victim, whose listing does not count
		}
	}
}

func (v *View) hasSecondException(asked *risk.TokenLookup) bool {
	return v.exceptions.Lookup(Key{asked.Kind, duty.SecondToken(asked.Token)}) != nil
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
	q.work.addMissingControls()
	listed = slices.ContainsFunc(v.Reasons, q.work.makesMember)
	q.work.finish()
	return listed, v.Stale, nil
}

// makesMember reports whether a reason is a block of our own, or a listing that no exception replaces. Victims
// are excluded because callers reject a member. A damaged listing counts, because it may refer to a suspect.
func (w *workspace) makesMember(r risk.Reason) bool {
	switch r.Rule {
	case risk.ReasonOverride:
		return r.Advice > risk.Observe
	case "": // an exception cannot replace some listings of authorities, which then keep their advice
		return r.Part != risk.CaseRoleVictim && (r.Advice > risk.Observe || !w.isStillOverridden(&w.subjects[r.Subject], 0))
	}
	return r.Rule == risk.ReasonDamage
}
