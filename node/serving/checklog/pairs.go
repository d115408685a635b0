package checklog

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Pair is one identifier's tokens in two consecutive epochs. A check contains both while both epochs are open.
type Pair struct{ Older, Newer risk.TokenLookup }

// Pairs maps the older token of each pair to the newer one.
type Pairs map[risk.TokenLookup]risk.TokenLookup

// NewerToken returns the token of the next epoch that pairs with subject[i]. subject lists one subject's tokens.
//
// Only tokens of the same kind and scope pair, because a mailbox shares its domain's token with other mailboxes.
// Several such tokens, such as spellings, are in the same order in each epoch. If their counts differ, none pairs.
func NewerToken(subject []risk.TokenLookup, i int) (newer risk.TokenLookup, isPaired bool) {
	older := &subject[i]
	position := 0
	for j := range i {
		if isAlike(&subject[j], older, older.Epoch) {
			position++
		}
	}
	var olderCount, newerCount int
	for j := range subject {
		switch {
		case isAlike(&subject[j], older, older.Epoch):
			olderCount++
		case isAlike(&subject[j], older, older.Epoch+1):
			if newerCount == position {
				newer = subject[j]
			}
			newerCount++
		}
	}
	return newer, olderCount == newerCount
}

// isAlike reports whether a is of the epoch, and of b's kind and scope.
func isAlike(a, b *risk.TokenLookup, epoch risk.Epoch) bool {
	return a.Epoch == epoch && a.Kind == b.Kind && a.Scope == b.Scope
}

// hasSeveralEpochs reports whether the record of a check, look-up or refund contains tokens of different epochs.
func hasSeveralEpochs(record []byte) (has bool) {
	if !IsFor(Journal|LookUps|Refunds, record) {
		return false
	}
	var first risk.Epoch
	readSubjects(record, func(headSubject) {}, func(lookup risk.TokenLookup) {
		first = cmp.Or(first, lookup.Epoch)
		has = has || lookup.Epoch != first
	})
	return has
}

// isOwn reports whether the node's institution sent a recorded request. Callers can send any tokens, so a
// guest's pairs could attach a listing to the institution's payments.
func (l *Log) isOwn(record []byte) bool {
	if IsFor(Journal, record) {
		return true
	}
	decision, err := ReadDecision(WithoutFacts(record))
	return err == nil && decision.Institution == l.Institution
}

// pairing returns a function that visits the pairs of a record.
func (l *Log) pairing(visit func(Pair)) func(record []byte) {
	var subject []risk.TokenLookup
	addToken := func(lookup risk.TokenLookup) { subject = append(subject, lookup) }
	endSubject := func() {
		for i := range subject {
			if newer, isPaired := NewerToken(subject, i); isPaired {
				visit(Pair{subject[i], newer})
			}
		}
		subject = subject[:0]
	}
	return func(record []byte) {
		if hasSeveralEpochs(record) && l.isOwn(record) {
			readSubjects(record, func(headSubject) { endSubject() }, addToken)
			endSubject()
		}
	}
}

// visitor returns a function that passes a record's pairs to onPair and its check to visit. Either may be nil.
func (l *Log) visitor(onPair func(Pair), visit Visit) recordlog.Visit {
	visitPairs, visitCheck := l.pairing(onPair), decoding(visit)
	return func(timeMillis int64, record []byte) error {
		if onPair != nil {
			visitPairs(record)
		}
		if visit == nil {
			return nil
		}
		return visitCheck(timeMillis, record)
	}
}

// FindPairs returns the newer tokens of the given ones, from the records since a time in Unix milliseconds.
// It searches backwards, because a token's pairs are in its last records.
func (l *Log) FindPairs(ctx context.Context, from int64, older []risk.TokenLookup) (Pairs, error) {
	segments, err := l.segments(from, math.MaxInt64)
	if err != nil {
		return nil, err
	}
	found, isWanted := Pairs{}, make(map[uint64]bool, len(older))
	for i := range older {
		isWanted[TokenKey(older[i].Token)] = true
	}
	addPair := l.visitor(func(pair Pair) {
		if key := TokenKey(pair.Older.Token); isWanted[key] {
			found[pair.Older] = pair.Newer
			delete(isWanted, key)
		}
	}, nil)
	keys := slices.Sorted(maps.Keys(isWanted))
	for i := len(segments) - 1; i >= 0 && len(keys) > 0; i-- {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := segments[i].Find(keys, func(key uint64) bool { return isWanted[key] }, addPair); err != nil {
			return nil, err
		}
		keys = slices.DeleteFunc(keys, func(key uint64) bool { return !isWanted[key] })
	}
	return found, nil
}

// Extend appends the newer tokens of each subject to that subject's tokens, and reports whether it added any.
// The note keeps its identity, which depends on the epoch of the payee's first token. Extend replaces the note's
// slices, so a shallow copy of the note stays unchanged.
func (p Pairs) Extend(note *store.PaymentNote) bool {
	if len(p) == 0 {
		return false
	}
	var extended []risk.TokenLookup
	subjects, rest := slices.Clone(note.Subjects), note.Asked
	for i := range subjects {
		start, count := len(extended), subjects[i].Asked
		extended, rest = append(extended, rest[:count]...), rest[count:]
		// The loop also visits the tokens that it appends, and so follows several rotations.
		for j := start; j < len(extended) && len(extended)+len(rest) < risk.MaxTokenLookups; j++ {
			if newer, isPaired := p[extended[j]]; isPaired && !slices.Contains(extended[start:], newer) {
				extended = append(extended, newer)
			}
		}
		subjects[i].Asked = len(extended) - start
	}
	if len(extended) == len(note.Asked) {
		return false
	}
	note.Subjects, note.Asked = subjects, extended
	return true
}
