package audit

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// LossCause explains why a listing lost its body. The body contains the hashed identifier, the note
// and other erasable fields. In user-facing messages, "words" means the body.
type LossCause string

// The causes of a loss.
const (
	LossByLift      LossCause = "error"    // the listing was ended (lifted) as a false report
	LossByUndo      LossCause = "undone"   // the report that created the listing was undone
	LossByRestore   LossCause = "restored" // the previous version was restored, discarding a revision
	LossByErasure   LossCause = "erased"   // the hub ordered the body to be erased
	LossByRevision  LossCause = "revised"  // a revision replaced the body
	LossUnexplained LossCause = "removed"  // no later ledger entry explains the loss
)

// Sentence returns a format string that takes the listing and the time of the loss. The format for
// [LossUnexplained] takes only the listing.
func (l LossCause) Sentence() string {
	switch l {
	case LossByLift:
		return "listing %s was lifted as an error on %s"
	case LossByUndo:
		return "listing %s was undone on %s"
	case LossByRestore:
		return "a revision of listing %s was undone on %s, and its content is no longer stored"
	case LossByErasure:
		return "the content of listing %s was erased on %s"
	case LossByRevision:
		return "listing %s was revised on %s, and its earlier content is no longer stored"
	default:
		return "the content of listing %s is no longer stored"
	}
}

// LostListing is a listing that was in force at a past time. The body that it had then is gone.
type LostListing struct {
	Listing risk.ListingID
	Cause   LossCause
	At      time.Time // time of the loss; zero for [LossUnexplained]
	Leaf    uint64    // ledger index of the command that caused the loss
}

func (l *LostListing) String() string { return l.text().String() }

func (l *LostListing) text() i18n.Text {
	if l.Cause == LossUnexplained {
		return i18n.Textf(l.Cause.Sentence(), l.Listing)
	}
	return i18n.Textf(l.Cause.Sentence(), l.Listing, l.At.UTC().Format(time.RFC3339))
}

// UnknownAnswerError means that a past check cannot be repeated, because lost listings might have
// changed its answer.
type UnknownAnswerError struct {
	Listings []LostListing // lost listings that concern the payment, oldest first
	// Unidentified is the number of lost listings and protections (allowlist entries) whose
	// identifier is unknown. Any of them might concern the payment, because it has an identifier of
	// the same kind.
	Unidentified int
}

// UnidentifiedFormat is the message format for [UnknownAnswerError.Unidentified].
const UnidentifiedFormat = "listings and protections that were removed since, and may have been about this payment: %d"

func (e *UnknownAnswerError) Error() string { return e.text().String() }

// Chinese is like Error, but in Chinese.
func (e *UnknownAnswerError) Chinese() string { return e.text().Chinese() }

func (e *UnknownAnswerError) text() i18n.Text {
	causes := i18n.Textf(UnidentifiedFormat, e.Unidentified)
	for i := range e.Listings {
		if i == 0 {
			causes = e.Listings[i].text()
		} else {
			causes = i18n.Textf("%s; %s", causes, e.Listings[i].text())
		}
	}
	return i18n.Textf("not known any more: %s", causes)
}

// errorFor returns a [*UnknownAnswerError] if lost listings could have changed the answer to a check,
// and nil otherwise.
func (lost *lostListings) errorFor(req *apiv1.CheckRequest) error {
	if lost == nil {
		return nil
	}
	e := &UnknownAnswerError{}
	seenKinds := map[subjectKind]bool{}
	for _, subject := range req.Subjects {
		for _, t := range subject.Tokens {
			kind, err := risk.ParseKind(cmp.Or(t.Kind, subject.Kind))
			if err != nil || len(t.Token) != len(risk.Token{}) {
				continue // the check itself reports this error
			}
			key := subjectKind{kind, risk.Scope{Family: risk.Family(t.Scope.GetFamily()), Length: uint8(t.Scope.GetLength())}}
			if !seenKinds[key] {
				seenKinds[key] = true
				e.Unidentified += lost.unidentified[key]
			}
			for _, l := range lost.find(key, risk.Token(t.Token)) {
				e.Listings = append(e.Listings, l.LostListing)
			}
		}
	}
	if len(e.Listings) == 0 && e.Unidentified == 0 {
		return nil
	}
	slices.SortFunc(e.Listings, func(a, b LostListing) int {
		return cmp.Or(cmp.Compare(a.Listing.Leaf, b.Listing.Leaf), cmp.Compare(a.Listing.Item, b.Listing.Item))
	})
	e.Listings = slices.Compact(e.Listings)
	return e
}
