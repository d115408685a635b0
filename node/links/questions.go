package links

import (
	"context"
	"errors"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// maxOpenQuestions limits the questions that wait for an answer, so that a wrong import cannot fill the inbox.
// Further questions are created by a later search.
const maxOpenQuestions = 1_000

// listings reads listings from one consistent version of the replicated state.
type listings struct {
	view   *check.View
	reader *store.Reader
	now    int64
}

func (k *Keeper) currentListings() listings {
	view := k.checker.Load()
	return listings{view, k.state.Reader(), max(k.Now().UnixMilli(), view.Time)}
}

// findCase returns the listing of a link's credit code, or nil if the listing was removed. isKnown
// is false if this node has not yet applied the command that created the listing.
func (l listings) findCase(link *apiv1.MerchantLink) (source *risk.ListingDetail, isKnown bool, err error) {
	id, err := risk.ParseItemID(link.CaseListing)
	if err != nil || id.Leaf >= l.view.Head.Size {
		return nil, false, err
	}
	source, err = l.reader.ByID(l.view.Version, id)
	return source, true, err
}

func (l listings) isCurrent(s *risk.ListingDetail) bool {
	return s != nil && !s.Listing.StateAt(l.now).Terminal()
}

// findNumber returns the listing, if any, that currently links a merchant number to the case that
// source belongs to. isReported is true if the reporter of the case has itself listed the number
// with the same risk code, whether in this case or in another.
func (l listings) findNumber(number []byte, source *risk.ListingDetail) (link *risk.ListingDetail, isReported bool, err error) {
	list, _, err := l.reader.StandingAt(l.view.Version, risk.KindMerchant, risk.Token(number), l.now)
	for i := range list {
		switch listing := &list[i].Listing; {
		case !l.isCurrent(&list[i]):
		case listing.Item.Origin == risk.LinkOrigin(source.Listing.ID):
			link = &list[i]
		case !listing.IsLink() && listing.Reporter == source.Listing.Reporter && listing.Item.Code == source.Listing.Item.Code:
			isReported = true
		}
	}
	return link, isReported, err
}

// isCaseOfSuspect reports whether s lists a suspect's credit code as part of a case, which is a
// report with several identifiers.
func isCaseOfSuspect(s *risk.ListingDetail) bool {
	return s.Listing.Item.Kind == risk.KindCompany && s.Listing.Case != nil && len(s.Listing.Case.Members) > 1 &&
		s.Body.Part != risk.PartVictim && s.Body.Category != risk.CategoryName
}

// searchAll compares all stored merchants with the cases, and saves any new questions.
func (k *Keeper) searchAll(ctx context.Context) error {
	questions, err := k.findQuestions(func(yield func(merchant) bool) {
		for m := range k.allMerchants() {
			if ctx.Err() != nil || !yield(m) {
				return
			}
		}
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	return errors.Join(err, k.ask(questions))
}

// findQuestions returns a new question for each merchant whose credit code appears in a case that
// lacks the merchant's number. It looks up credit codes the same way as a payment check does, so
// almost no lookup reads from disk.
func (k *Keeper) findQuestions(merchants iter.Seq[merchant]) (questions []*apiv1.MerchantLink, err error) {
	asked := []risk.TokenLookup{{Kind: risk.KindCompany}}
	query := check.Query{Payment: risk.Payment{Purpose: risk.PurposeOnboarding}, Subjects: []check.Subject{{Kind: risk.KindCompany, Role: risk.RolePayee, Asked: asked}}}
	var verdict risk.Verdict
	for m := range merchants {
		asked[0].Epoch, asked[0].Token = m.epoch, m.company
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

// newQuestion returns the question about a merchant and the listing of its credit code. It returns nil if the
// institution was asked before, or if there is nothing to ask.
func (k *Keeper) newQuestion(m merchant, listing risk.ListingID) (*apiv1.MerchantLink, error) {
	id := linkID("", m.number[:], listing.String())
	if _, wasAsked := k.links.Get(id); wasAsked {
		return nil, nil
	}
	current := k.currentListings()
	source, err := current.reader.ByID(current.view.Version, listing)
	if err != nil || !current.isCurrent(source) || !isCaseOfSuspect(source) {
		return nil, err
	}
	if link, isReported, err := current.findNumber(m.number[:], source); err != nil || link != nil || isReported {
		return nil, err
	}
	if owner, err := k.findOwner(m.acquirerCode(), k.Institution()); err != nil || owner == ownerOther {
		return nil, err
	}
	return newLink(id, &apiv1.AskedToken{Epoch: uint32(m.epoch), Token: slices.Clone(m.number[:])}, m.acquirerCode(), source), nil
}

func newLink(id string, number *apiv1.AskedToken, acquirer string, source *risk.ListingDetail) *apiv1.MerchantLink {
	return &apiv1.MerchantLink{Id: id, State: stateAsked, Merchant: number, Acquirer: acquirer, IsDelivered: true,
		Company:     &apiv1.AskedToken{Epoch: uint32(source.Body.Epoch), Token: slices.Clone(source.Body.Token[:])},
		CaseListing: source.Listing.ID.String(), Code: uint32(source.Listing.Item.Code)}
}

// ask saves new questions. The caller must hold k.mu.
func (k *Keeper) ask(questions []*apiv1.MerchantLink) error {
	if len(questions) == 0 {
		return nil
	}
	open := len(k.selectLinks(func(link *apiv1.MerchantLink) bool { return link.State == stateAsked }))
	for _, question := range questions {
		if _, wasAsked := k.links.Get(question.Id); wasAsked {
			continue
		}
		if open++; open > maxOpenQuestions {
			k.Log.Warn("too many questions about merchants that have moved are open, so further ones wait; see risknet link list", "open", maxOpenQuestions)
			return nil
		}
		if err := k.save(question, byEachNode); err != nil {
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
	current := k.currentListings()
	source, isKnown, err := current.findCase(link)
	if err != nil || !isKnown {
		return err
	}
	if !current.isCurrent(source) {
		if link.State == stateNo && source != nil && source.Listing.State == risk.Withdrawn {
			return nil // keep the answer, because an undo can restore the case
		}
		return k.remove(link, "case_ended")
	}
	listed, isReported, err := current.findNumber(link.Merchant.Token, source)
	if err != nil {
		return err
	}
	before := proto.CloneOf(link)
	switch entered, _ := risk.ParseItemID(link.Listing); { // zero if there is none
	case listed != nil:
		link.State, link.Listing, link.Reason = stateEntered, listed.Listing.ID.String(), ""
	case link.State == stateEntered && entered.Leaf < current.view.Head.Size:
		link.State, link.Reason = stateEnded, "link_ended"
	case isReported && (link.State == stateAsked || link.State == stateYes):
		return k.remove(link, "already_listed")
	}
	if proto.Equal(before, link) {
		return k.repairEntry(link)
	}
	return k.save(link, byEachNode)
}
