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
	for key.Token = range k.Converter.Meanings(key.Token) {
		if _, isWatched = k.watched[key]; isWatched {
			return key, true
		}
		if subject, isWatched = k.related.subjects[key]; isWatched {
			break
		}
	}
	return subject, isWatched
}

// findWatchedToken returns the token by which a listing is watched, and the subject whose entry covers it. If several
// tokens of a listing are watched, only the first counts, so that the listing makes one entry.
func (k *Keeper) findWatchedToken(detail *risk.ListingDetail) (key, subject store.Key, isWatched bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key = store.Key{Kind: detail.Listing.Item.Kind, Token: detail.Body.Token}
	subject, isWatched = k.subjectOf(key)
	for i, others := 0, detail.Body.OtherTokens(); !isWatched && i < len(others); i++ {
		key.Token = others[i]
		subject, isWatched = k.subjectOf(key)
	}
	return key, subject, isWatched
}

// keysOf returns the keys under which a watched subject's listings are found.
func (k *Keeper) keysOf(subject store.Key) []store.Key {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys := append([]store.Key{subject}, k.related.bySubject[subject]...)
	for _, key := range keys {
		for _, key.Token = range k.Converter.Convert(k.watched[subject].epoch, key.Token) {
			keys = append(keys, key)
		}
	}
	return keys
}

// presentKey returns the key under which a watched subject's protections and exceptions are. After a key rotation, only
// its listings tell.
func presentKey(key store.Key, epoch risk.Epoch, listings []risk.ListingDetail) store.Key {
	for i := range listings {
		if body := &listings[i].Body; listings[i].Listing.Item.Kind == key.Kind && body.Epoch > epoch {
			key.Token, epoch = body.Token, body.Epoch
		}
	}
	return key
}

// findEntry returns the id of a watched subject's entry. If the subject was watched under a former token, it keeps that
// entry.
func (k *Keeper) findEntry(key store.Key, listings []risk.ListingDetail) string {
	id := subjectEntryID(key)
	for i := 0; i < len(listings) && k.Get(id) == nil; i++ {
		for _, former := range listings[i].Body.FormerTokens {
			for token := range k.Converter.Meanings(former) {
				earlier := store.Key{Kind: key.Kind, Token: token}
				k.mu.Lock()
				_, isWatched := k.watched[earlier]
				k.mu.Unlock()
				if !isWatched && k.Get(subjectEntryID(earlier)) != nil {
					return subjectEntryID(earlier)
				}
			}
		}
	}
	return id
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
