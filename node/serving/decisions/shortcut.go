package decisions

import (
	"bytes"
	"math"
	"slices"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// A decision's traits say whether the index has its tokens, and under which token keys it was recorded.
const indexedTrait = 1 << 63

func epochTrait(epoch risk.Epoch) uint64 { return 1 << (epoch % 63) }

// shortcut returns how a search by subject can use the index of tokens for the records before a time, or nil. The
// index has no refunds, no checks of guests, and none that were recorded without the journal.
func (s *search) shortcut(before int64) *recordlog.Shortcut {
	journal := s.archive.logs.journal
	if s.req.Subject == nil || s.req.WithRefunds || journal == nil || journal.Institution != s.institution {
		return nil
	}
	shortcut := &recordlog.Shortcut{Traits: s.traitsOf}
	for _, token := range s.tokens.tokens {
		shortcut.Keys = append(shortcut.Keys, checklog.TokenKey(risk.Token(token)))
	}
	slices.Sort(shortcut.Keys)
	var epochs uint64
	for _, epoch := range s.keys.epochs {
		epochs |= epochTrait(epoch)
	}
	shortcut.Suffice = func(shared uint64) bool {
		s.budget--
		mayMoveSearchedFrom := epochs != 0 && shared&epochs == 0 && s.searchedFrom < before
		return shared&indexedTrait != 0 && !mayMoveSearchedFrom
	}
	return shortcut
}

// traitsOf returns all traits for a record that the search ignores.
func (s *search) traitsOf(record []byte) (traits uint64) {
	switch {
	case !isDecision(record):
	case checklog.IsFor(checklog.Journal, record):
		checklog.EachToken(record, func(lookup risk.TokenLookup) { traits |= indexedTrait | epochTrait(lookup.Epoch) })
		if traits != 0 {
			return traits
		}
	case bytes.Contains(record, []byte(s.institution)):
		if d, _ := ReadDecision(record); d.GetInstitution() == s.institution {
			return 0
		}
	}
	return math.MaxUint64
}
