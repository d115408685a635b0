package inbox

import (
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// relatedTokens indexes the tokens of another kind whose listings count for a watched subject, such as the card
// of an account.
type relatedTokens struct {
	subjects  map[store.Key]store.Key // by related token
	bySubject map[store.Key][]store.Key
}

func (r relatedTokens) add(subject store.Key, token risk.Token) {
	key := store.Key{Kind: risk.RelatedKind(subject.Kind), Token: token}
	if _, isKnown := r.subjects[key]; !isKnown {
		r.subjects[key] = subject
		r.bySubject[subject] = append(r.bySubject[subject], key)
	}
}

func (r relatedTokens) removeKind(kind risk.Kind) {
	maps.DeleteFunc(r.subjects, func(_, subject store.Key) bool { return subject.Kind == kind })
	maps.DeleteFunc(r.bySubject, func(subject store.Key, _ []store.Key) bool { return subject.Kind == kind })
}

// splitRelated returns the records of related tokens. id is the id of the first one, without its prefix.
func splitRelated(id watchRecordID, related []*apiv1.RelatedToken) (records []shared.Record) {
	for part := range slices.Chunk(related, maxRecordSubjects) {
		var pairs []byte
		for _, t := range part {
			pairs = append(append(pairs, t.Subject...), t.Token...)
		}
		records = append(records, shared.Record{ID: relatedPrefix + id.String(), Value: string(pairs)})
		id.number++
	}
	return records
}

// subjectOf returns the watched subject whose entry covers a token. A related token that is also watched by
// itself keeps its own entry. The caller must hold k.mu.
func (k *Keeper) subjectOf(key store.Key) (subject store.Key, isWatched bool) {
	if _, isWatched = k.watched[key]; isWatched {
		return key, true
	}
	subject, isWatched = k.related.subjects[key]
	return subject, isWatched
}

// findWatchedToken returns the token by which a listing is watched, and the subject whose entry covers it. If both
// tokens of a listing are watched, only the first counts, so that the listing makes one entry.
func (k *Keeper) findWatchedToken(detail *risk.ListingDetail) (key, subject store.Key, isWatched bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key = store.Key{Kind: detail.Listing.Item.Kind, Token: detail.Body.Token}
	if subject, isWatched = k.subjectOf(key); !isWatched {
		key.Token = detail.Body.PlainToken
		subject, isWatched = k.subjectOf(key)
	}
	return key, subject, isWatched
}

// isAddedToWatchedAccount reports whether a listing is the card that an import has added for a watched account. The
// account may be listed under a former token, which has an entry of its own. If in doubt, the card counts.
func (k *Keeper) isAddedToWatchedAccount(reader *store.Reader, view *check.View, card *risk.Listing) bool {
	if card.Case == nil || !slices.ContainsFunc(card.Case.Members, func(m risk.CaseMember) bool { return m.IsAddedCard }) {
		return false
	}
	return slices.ContainsFunc(card.Case.Members, func(m risk.CaseMember) bool {
		if m.Kind != risk.KindAccount {
			return false
		}
		account, err := reader.ByID(view.Version, m.Listing)
		if err != nil || account == nil {
			return false
		}
		_, _, isWatched := k.findWatchedToken(account)
		return isWatched
	})
}
