package lookback

import (
	"context"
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

	isUrgent    bool // an urgent pass neither pauses nor starts another
	isDaily     bool // see searchDaily
	stepStarted time.Time
}

func (k *Keeper) newPass(ctx context.Context) *pass {
	return &pass{Keeper: k, ctx: ctx, examiner: k.newExaminer(), review: k.newReview(), stepStarted: time.Now()}
}

// searchTokens examines the payments that have one of the tokens, or the token that one of them names.
func (p *pass) searchTokens(changed []store.Key) error {
	var keys []store.Key
	var logKeys []uint64
	for _, key := range changed {
		for key.Token = range p.Converter.Meanings(key.Token) {
			keys, logKeys = append(keys, key), append(logKeys, checklog.TokenKey(key.Token))
		}
	}
	if len(keys) == 0 {
		return nil
	}
	if err := p.searchLog(checklog.Search{To: math.MaxInt64, Keys: logKeys}); err != nil {
		return err
	}
	for chunk := range slices.Chunk(keys, tokensPerStep) {
		for _, key := range chunk {
			if err := p.searchNotes(func(e store.Examine) error { return p.journal.SearchToken(p.ctx, key, e) }); err != nil {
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
	if err := p.searchLog(checklog.Search{To: math.MaxInt64}); err != nil {
		return err
	}
	ids := make([]uint64, 0, notesPerStep)
	for id, end := p.journal.NoteIDs(); id < end; {
		for ids = ids[:0]; id < end && len(ids) < notesPerStep; id++ {
			ids = append(ids, id)
		}
		if err := p.searchNotes(func(e store.Examine) error { return p.journal.SearchNotes(ids, e) }); err != nil {
			return err
		}
		if err := p.endStep(); err != nil {
			return err
		}
	}
	return nil
}

// searchLog reviews the payments of the selected checks whose listings have changed.
func (p *pass) searchLog(search checklog.Search) error {
	search.From = max(search.From, p.oldestWanted())
	search.AfterFile = p.endStep
	count := 0
	err := p.checks.Each(p.ctx, search, func(check *store.PaymentNote) error {
		p.collect(check)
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
func (p *pass) searchNotes(search func(store.Examine) error) error {
	hasChanges := false
	err := search(func(note *store.PaymentNote) ([]store.Alert, bool) {
		if p.collect(note) {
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
// they have.
func (p *pass) collect(note *store.PaymentNote) bool {
	if !p.examiner.hasChanged(note) {
		return false
	}
	if note.Identity() != (store.PaymentKey{}) {
		p.review.add(note, checklog.PaymentKey(&p.examiner.query))
	}
	return true
}

func (p *pass) runReview() error { return p.review.run(p.ctx, p.examiner.examine) }
