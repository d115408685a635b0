package lookback

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/store"
)

// pass is one search of the logged checks and of the journal's notes.
type pass struct {
	*Keeper
	ctx      context.Context
	examiner *noteExaminer
	review   *review

	collectedPairs []checklog.Pair // see collectPair

	isUrgent    bool // an urgent pass neither pauses nor starts another
	isDaily     bool // see searchDaily
	stepStarted time.Time
}

func (k *Keeper) newPass(ctx context.Context) *pass {
	p := &pass{Keeper: k, ctx: ctx, examiner: k.newExaminer(), review: k.newReview(), stepStarted: time.Now()}
	p.review.pairing = &p.examiner.pairing
	return p
}

// searchTokens examines the payments that have one of the tokens, or an older token of the same identifier.
func (p *pass) searchTokens(keys []store.Key) error {
	found, err := p.searchExactTokens(keys, nil)
	if err != nil {
		return err
	}
	return p.searchOlderTokens(found)
}

// searchOlderTokens examines the payments that have only the older token of a pair. Each round goes back by one
// key rotation.
func (p *pass) searchOlderTokens(found checklog.Pairs) (err error) {
	known := checklog.Pairs{}
	for err == nil && len(found) > 0 {
		p.examiner.pairing.resetCache() // the pairs may be newer than this pass's earlier reviews
		clear(p.review.finished)
		maps.Copy(known, found)
		keys := make([]store.Key, 0, len(found))
		for older := range found {
			keys = append(keys, store.Key{Kind: older.Kind, Token: older.Token})
		}
		found, err = p.searchExactTokens(keys, known)
	}
	return err
}

// searchExactTokens examines the payments that have one of the tokens. It returns the tokens' pairs, except for
// the known ones.
func (p *pass) searchExactTokens(keys []store.Key, known checklog.Pairs) (checklog.Pairs, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	logKeys := make([]uint64, len(keys))
	for i := range keys {
		logKeys[i] = checklog.TokenKey(keys[i].Token)
	}
	slices.Sort(logKeys)
	found := checklog.Pairs{}
	addPair := func(pair checklog.Pair) {
		_, hasOlder := slices.BinarySearch(logKeys, checklog.TokenKey(pair.Older.Token))
		_, hasNewer := slices.BinarySearch(logKeys, checklog.TokenKey(pair.Newer.Token))
		if _, isKnown := known[pair.Older]; !isKnown && (hasOlder || hasNewer) {
			found[pair.Older] = pair.Newer
		}
	}
	if err := p.searchLog(checklog.Search{To: math.MaxInt64, Keys: logKeys, OnPair: addPair}, known); err != nil {
		return nil, err
	}
	return found, p.searchNotesOfTokens(keys, known)
}

func (p *pass) searchNotesOfTokens(keys []store.Key, pairs checklog.Pairs) error {
	for chunk := range slices.Chunk(keys, tokensPerStep) {
		for _, key := range chunk {
			if err := p.searchNotes(func(e store.Examine) error { return p.journal.SearchToken(p.ctx, key, e) }, pairs); err != nil {
				return err
			}
		}
		if err := p.endStep(); err != nil {
			return err
		}
	}
	return nil
}

// searchAll examines all payments so far.
func (p *pass) searchAll() error {
	clear(p.pairScan.searched)
	p.pairScan.scannedAt = p.Now().UnixMilli()
	if err := p.searchLog(checklog.Search{To: math.MaxInt64, OnPair: p.collectPair}, nil); err != nil {
		return err
	}
	if err := p.searchCollectedPairs(); err != nil {
		return err
	}
	ids := make([]uint64, 0, notesPerStep)
	for id, end := p.journal.NoteIDs(); id < end; {
		for ids = ids[:0]; id < end && len(ids) < notesPerStep; id++ {
			ids = append(ids, id)
		}
		if err := p.searchNotes(func(e store.Examine) error { return p.journal.SearchNotes(ids, e) }, nil); err != nil {
			return err
		}
		if err := p.endStep(); err != nil {
			return err
		}
	}
	return nil
}

// searchLog reviews the payments of the selected checks whose listings have changed.
func (p *pass) searchLog(search checklog.Search, pairs checklog.Pairs) error {
	search.From = max(search.From, p.oldestWanted())
	search.AfterFile = p.endFile
	count := 0
	err := p.checks.Each(p.ctx, search, func(check *store.PaymentNote) error {
		p.collect(check, pairs)
		if p.review.isFull() {
			if err := p.runReview(); err != nil {
				return err
			}
		}
		count++
		if count%notesPerStep == 0 {
			return p.endStep()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return p.runReview()
}

// searchNotes examines the notes that search selects. A note finds the end of a listing that began after the
// check, and a payment whose checks are not in the log.
//
// If notes have changed, it searches twice. The first search reviews their payments, which may have later checks
// in the log. The second gets the notes of earlier releases that a review cannot find.
func (p *pass) searchNotes(search func(store.Examine) error, pairs checklog.Pairs) error {
	hasChanges := false
	err := search(func(note *store.PaymentNote) ([]store.Alert, bool) {
		if p.collect(note, pairs) {
			hasChanges = true
		}
		return nil, false
	})
	if err != nil || !hasChanges {
		return err
	}
	if err := p.runReview(); err != nil {
		return err
	}
	p.reviewMu.Lock()
	defer p.reviewMu.Unlock()
	return search(p.examiner.examine)
}

// collect adds the payment of a check or note to the review if its listings have changed, and reports whether
// they have. If pairs is not nil, it considers only a payment to which they add a token.
func (p *pass) collect(note *store.PaymentNote, pairs checklog.Pairs) bool {
	extended := *note
	if pairs != nil && !pairs.Extend(&extended) {
		return false
	}
	if !p.examiner.hasChanged(&extended) {
		return false
	}
	if note.Identity() != (store.PaymentKey{}) {
		p.review.add(note, checklog.PaymentKey(&p.examiner.query))
	}
	return true
}

func (p *pass) runReview() error { return p.review.run(p.ctx, p.examiner.examineWithPairs) }
