package exceptions

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// What a manual exception has replaced is stored in notes. A note is a record without advice under a derived token.
// It looks like a removal, so no list of exceptions shows it.

// addNote stores a note that lasts as long as the change e.
func (c *changeList) addNote(e *check.Exception, epoch uint32, token risk.Token, leaf uint64, text string) {
	note := check.Exception{Kind: e.Kind, Changed: e.Changed, By: e.By, Keep: e.Keep, Leaf: leaf, Comment: text}
	c.addToken(note, &apiv1.AskedListing{Epoch: epoch, Token: token[:]})
}

// noteBaseline records the listings that the manual exception e replaces. A renewal keeps the earlier baseline.
// An allowlist has no leaf, and only the inbox reads its baseline.
func (k *Keeper) noteBaseline(e *check.Exception, t *apiv1.AskedListing, set *check.Exceptions, changes *changeList) {
	token := duty.BaselineToken(risk.Token(t.Token))
	if old := set.Lookup(check.Key{Kind: e.Kind, Token: token}); old != nil && e.Leaf != 0 && old.Leaf == e.Leaf {
		changes.addNote(e, t.Epoch, token, e.Leaf, old.Comment)
		return
	}
	leaf := cmp.Or(e.Leaf, k.lastLeaf())
	listings, _ := readListings(k.state, tokenKey(e.Kind, t)) // without a baseline, every revision counts as new
	if baseline := duty.NewBaseline(listings, leaf); baseline != "" {
		changes.addNote(e, t.Epoch, token, leaf, string(baseline))
	}
}

// noteAdvice records that the change e has replaced or removed an import's advice.
func (c *changeList) noteAdvice(e, imported *check.Exception, t *apiv1.AskedListing) {
	c.addNote(e, t.Epoch, duty.ReplacedToken(risk.Token(t.Token)), imported.Leaf, imported.Advice.String())
}

// noteReplacedAdvice records the import's advice that the manual exception e replaces, or renews that note.
func noteReplacedAdvice(e *check.Exception, t *apiv1.AskedListing, set *check.Exceptions, now int64, changes *changeList) {
	token := risk.Token(t.Token)
	for _, stored := range [...]risk.Token{token, duty.SecondToken(token)} {
		old := set.Lookup(check.Key{Kind: e.Kind, Token: stored})
		if old != nil && old.HasListing() && old.InForce(now) && !yieldsTo(e, old) {
			changes.noteAdvice(e, old, t)
			return
		}
	}
	if note := set.Lookup(check.Key{Kind: e.Kind, Token: duty.ReplacedToken(token)}); note != nil && now < note.Keep {
		changes.addNote(e, t.Epoch, duty.ReplacedToken(token), note.Leaf, note.Comment)
	}
}

// hasNotes reports whether the advice that a manual exception has replaced is known. An allow exception that an
// earlier release has stored has neither a start nor notes.
func hasNotes(kind risk.Kind, tokens []*apiv1.AskedListing, set *check.Exceptions) bool {
	return slices.ContainsFunc(tokens, func(t *apiv1.AskedListing) bool {
		e := set.Lookup(tokenKey(kind, t))
		return e != nil && e.Since != 0
	})
}

func yieldsTo(manual, imported *check.Exception) bool {
	return duty.Exception{Advice: manual.Advice, Since: manual.Since, Leaf: manual.Leaf}.YieldsToAdvice(imported.Advice, imported.Leaf, imported.Changed)
}

// repeatsReplacedAdvice reports whether an import adds no duty to the advice that was replaced for the same listing.
func repeatsReplacedAdvice(e *check.Exception, tokens []*apiv1.AskedListing, set *check.Exceptions, now int64) bool {
	for _, t := range tokens {
		note := set.Lookup(check.Key{Kind: e.Kind, Token: duty.ReplacedToken(risk.Token(t.Token))})
		if note == nil || note.Keep <= now || e.Leaf > note.Leaf {
			continue
		}
		if replaced, err := risk.ParseAdvice(note.Comment); err == nil && duty.Covers(replaced, e.Advice) {
			return true
		}
	}
	return false
}
