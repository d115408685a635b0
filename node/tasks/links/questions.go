package links

import (
	"context"
	"errors"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// A case is a fraud report that lists several identifiers of a merchant. One of them is the credit
// code, which is the company's registration number. If a merchant of this institution has the same
// credit code, the staff get a question: does this merchant belong to the case? The question is
// stored as a link between the merchant number and the case.

// maxOpenQuestions limits the number of unanswered questions, so that a faulty import cannot
// fill the inbox. Further questions are created by a later search.
const maxOpenQuestions = 1_000

// listingSnapshot reads listings from one consistent version of the replicated state.
type listingSnapshot struct {
	view   *check.View
	reader *store.Reader
	now    int64
}

func (k *Keeper) currentListings() listingSnapshot {
	view := k.checker.Load()
	return listingSnapshot{view, k.state.Reader(), max(k.Now().UnixMilli(), view.Time)}
}

// findCase returns the listing of a link's credit code, or nil if the listing was removed. isKnown
// is false if this node has not yet applied the command that created the listing.
func (l listingSnapshot) findCase(link *apiv1.MerchantLink) (caseListing *risk.ListingDetail, isKnown bool, err error) {
	id, err := risk.ParseItemID(link.CaseListing)
	if err != nil || id.Leaf >= l.view.Head.Size {
		return nil, false, err
	}
	caseListing, err = l.reader.ByID(l.view.Version, id)
	return caseListing, true, err
}

func (l listingSnapshot) isCurrent(detail *risk.ListingDetail) bool {
	return detail != nil && !detail.Listing.StateAt(l.now).Terminal()
}

// findMerchantListing returns the current listing, if any, that links a merchant number to the
// case. isReported is true if the case's reporter has already listed the number under the same risk
// code, in this or another case.
func (l listingSnapshot) findMerchantListing(number []byte, caseListing *risk.ListingDetail) (link *risk.ListingDetail, isReported bool, err error) {
	details, _, err := l.reader.StandingAt(l.view.Version, risk.KindMerchant, risk.Token(number), l.now)
	for i := range details {
		switch listing := &details[i].Listing; {
		case !l.isCurrent(&details[i]):
		case listing.Item.Origin == risk.LinkOrigin(caseListing.Listing.ID):
			link = &details[i]
		case !listing.IsMerchantLink() && listing.Reporter == caseListing.Listing.Reporter && listing.Item.Code == caseListing.Listing.Item.Code:
			isReported = true
		}
	}
	return link, isReported, err
}

// isSuspectCreditCode reports whether detail blacklists a suspect's credit code as part of a case.
func isSuspectCreditCode(detail *risk.ListingDetail) bool {
	return detail.Listing.Item.Kind == risk.KindCompany && detail.Listing.Case != nil && len(detail.Listing.Case.Members) > 1 &&
		detail.Body.Part != risk.CaseRoleVictim && detail.Body.Category != risk.CategoryName
}

// searchAll compares all stored merchants with the cases, and saves any new questions.
func (k *Keeper) searchAll(ctx context.Context) error {
	questions, err := k.findQuestions(func(yield func(merchant) bool) {
		for m := range k.allMerchants() {
			if pace.Step(ctx) != nil || !yield(m) {
				return
			}
		}
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	return errors.Join(err, k.saveQuestions(questions))
}

// findQuestions returns a new question for each merchant whose credit code appears in a case that
// lacks the merchant's number. It uses the same lookup as payment checks, which rarely reads from
// disk.
func (k *Keeper) findQuestions(merchants iter.Seq[merchant]) (questions []*apiv1.MerchantLink, err error) {
	lookups := []risk.TokenLookup{{Kind: risk.KindCompany}}
	query := check.Query{Payment: risk.Payment{Purpose: risk.PurposeOnboarding}, Subjects: []check.Subject{{Kind: risk.KindCompany, Role: risk.RolePayee, Asked: lookups}}}
	var verdict risk.Verdict
	for m := range merchants {
		lookups[0].Epoch, lookups[0].Token = m.epoch, m.company
		if err := k.checker.Review(&query, &verdict); err != nil {
			return questions, err
		}
		for i := range verdict.Reasons {
			if verdict.Reasons[i].Case == nil {
				continue
			}
			question, err := k.newQuestion(m, verdict.Reasons[i].Listing)
			if err != nil || len(questions) > maxOpenQuestions {
				return questions, err
			}
			if question != nil {
				questions = append(questions, question)
			}
		}
	}
	return questions, nil
}

// newQuestion returns a question asking whether m belongs to the listing's case. It returns nil if the
// institution was asked before, or if there is nothing to ask.
func (k *Keeper) newQuestion(m merchant, listing risk.ListingID) (*apiv1.MerchantLink, error) {
	id := linkID("", m.number[:], listing.String())
	if _, wasAsked := k.links.Get(id); wasAsked {
		return nil, nil
	}
	snapshot := k.currentListings()
	caseListing, err := snapshot.reader.ByID(snapshot.view.Version, listing)
	if err != nil || !snapshot.isCurrent(caseListing) || !isSuspectCreditCode(caseListing) {
		return nil, err
	}
	if link, isReported, err := snapshot.findMerchantListing(m.number[:], caseListing); err != nil || link != nil || isReported {
		return nil, err
	}
	if owner, err := k.findOwner(m.acquirerCode(), k.Institution()); err != nil || owner == ownerOtherInstitution {
		return nil, err
	}
	return newLink(id, &apiv1.AskedToken{Epoch: uint32(m.epoch), Token: slices.Clone(m.number[:])}, m.acquirerCode(), caseListing), nil
}

func newLink(id string, number *apiv1.AskedToken, acquirer string, caseListing *risk.ListingDetail) *apiv1.MerchantLink {
	return &apiv1.MerchantLink{Id: id, State: stateAsked, Merchant: number, Acquirer: acquirer, IsDelivered: true,
		Company:     &apiv1.AskedToken{Epoch: uint32(caseListing.Body.Epoch), Token: slices.Clone(caseListing.Body.Token[:])},
		CaseListing: caseListing.Listing.ID.String(), Code: uint32(caseListing.Listing.Item.Code)}
}

// saveQuestions saves new questions. The caller must hold k.mu.
func (k *Keeper) saveQuestions(questions []*apiv1.MerchantLink) error {
	if len(questions) == 0 {
		return nil
	}
	openCount := len(k.selectLinks(func(link *apiv1.MerchantLink) bool { return link.State == stateAsked }))
	for _, question := range questions {
		if _, wasAsked := k.links.Get(question.Id); wasAsked {
			continue
		}
		if openCount++; openCount > maxOpenQuestions {
			k.Log.Warn("too many open questions about merchants that have changed acquirer, so new questions are postponed; see risknet link list", "open", maxOpenQuestions)
			return nil
		}
		if err := k.save(question, computedByEveryNode); err != nil {
			return err
		}
	}
	return nil
}

// updateLinks updates all questions and requests to match the current listings. The caller must hold k.mu.
func (k *Keeper) updateLinks() error {
	for _, link := range k.selectLinks(nil) {
		if err := k.updateLink(link); err != nil {
			return err
		}
		if needsDelivery(link) && !link.IsDelivered {
			signal(k.deliverySignal) // another node of the institution may have saved the answer
		}
	}
	return nil
}

func (k *Keeper) updateLink(link *apiv1.MerchantLink) error {
	snapshot := k.currentListings()
	caseListing, isKnown, err := snapshot.findCase(link)
	if err != nil || !isKnown {
		return err
	}
	if !snapshot.isCurrent(caseListing) {
		if link.State == stateNo && caseListing != nil && caseListing.Listing.State == risk.Withdrawn {
			return nil // keep the answer, because an undo can restore the case
		}
		snapshot.now = max(k.DeletionTime(), snapshot.view.Time)
		if snapshot.isCurrent(caseListing) {
			return nil // the case has expired only by a clock that may be ahead
		}
		return k.remove(link, "case_ended")
	}
	linkListing, isReported, err := snapshot.findMerchantListing(link.Merchant.Token, caseListing)
	if err != nil {
		return err
	}
	before := proto.CloneOf(link)
	switch savedListingID, _ := risk.ParseItemID(link.Listing); { // zero if there is none
	case linkListing != nil:
		link.State, link.Listing, link.Reason = stateInLedger, linkListing.Listing.ID.String(), ""
	case link.State == stateInLedger && savedListingID.Leaf < snapshot.view.Head.Size:
		link.State, link.Reason = stateEnded, "link_ended"
	case isReported && (link.State == stateAsked || link.State == stateYes):
		return k.remove(link, "already_listed")
	}
	if proto.Equal(before, link) {
		return k.repairEntry(link)
	}
	return k.save(link, computedByEveryNode)
}
