package activity

import (
	"cmp"
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/payment"
)

// A link is a payer or a device of the subject's payments.
const (
	maxLinks, maxLinkAnswers = 50, 200
	// A link that has paid more than maxLinkPayees is shared by everybody, such as a placeholder for a device.
	maxLinkPayees = 50

	maxOtherPayees = 20
	// maxCandidates is how many of the other payees are counted, to see whether they are large.
	maxCandidates = 60
	// A payee with at most smallPayee answers is never large.
	smallPayee = 100
	// A payee is large if the links made less than a share of its payments. That share is twice their share of all
	// payments, within these bounds.
	minShare, maxShare = 1.0 / 20, 1.0 / 2
)

// Source is the nodes of an institution.
type Source interface {
	Find(context.Context, *apiv1.FindAnswersRequest) (*apiv1.FindAnswersResponse, error)
	IsListed(*apiv1.Subject) (bool, error)
}

// AddOtherPayees finds whom else the subject's payers and devices have paid.
func (s *Summary) AddOtherPayees(ctx context.Context, subject *apiv1.Subject, source Source) error {
	request := &apiv1.FindAnswersRequest{}
	for _, link := range s.links() {
		request.Subjects = append(request.Subjects, link.Subject)
		request.Limits = append(request.Limits, maxLinkAnswers)
	}
	response, err := source.Find(ctx, request)
	if err != nil {
		return err
	}
	others, linkPayments := s.otherPayeesOf(subject, response.Found)
	for _, payee := range others {
		if payee.Listed, err = source.IsListed(payee.Subject); err != nil {
			return err
		}
	}
	slices.SortStableFunc(others, bySuspicion)
	share := min(max(2*float64(linkPayments)/float64(max(1, response.Total)), minShare), maxShare)
	kept, err := withoutLarge(ctx, source, others[:min(len(others), maxCandidates)], share)
	s.LargePayees = uint32(min(len(others), maxCandidates) - len(kept))
	s.OtherPayees = &apiv1.Parties{Count: uint32(len(others)) - s.LargePayees, First: kept[:min(len(kept), maxOtherPayees)]}
	return err
}

// links returns those with frauds first, and then the busiest.
func (s *Summary) links() []*apiv1.Party {
	isDevice := func(payer *apiv1.Party) bool { return s.devices.find(payer.Subject) != nil }
	links := append(slices.DeleteFunc(slices.Clone(s.payers.all), isDevice), s.devices.all...)
	slices.SortStableFunc(links, func(a, b *apiv1.Party) int { return cmp.Or(cmp.Compare(b.Frauds, a.Frauds), byPayments(a, b)) })
	return links[:min(len(links), maxLinks)]
}

// otherPayeesOf counts the payments of the links, and their payers. A card on its own device is one payer, and
// four cards on one device are four.
func (s *Summary) otherPayeesOf(subject *apiv1.Subject, found []*apiv1.FoundAnswers) (payees []*apiv1.Party, payments int) {
	linked := s.paymentsOfLinks(found)
	var payers payment.PayerSet
	payerNumbers := make([]int, len(linked))
	for i, p := range linked {
		payerNumbers[i] = payers.Add(p.Parties)
	}
	type payeeAndPayer struct {
		payee *apiv1.Party
		payer int
	}
	var others partySet
	isLinked := map[payeeAndPayer]bool{}
	for i, p := range linked {
		payee := payeeOf(p)
		if payee == nil || AreSame(payee, subject) || s.payees.find(payee) != nil {
			continue
		}
		party := others.findOrAdd(payee)
		count(party, p)
		pair := payeeAndPayer{party, payers.Resolve(payerNumbers[i])}
		if !isLinked[pair] {
			isLinked[pair] = true
			party.Links++
		}
	}
	return others.all, len(linked)
}

// paymentsOfLinks returns each payment once, even if both its payer and its device are links. The newest come
// first, so that those with the tokens of two keys join the later ones to the earlier.
func (s *Summary) paymentsOfLinks(found []*apiv1.FoundAnswers) []*stored.Payment {
	var all []*apiv1.Decision
	for _, ofLink := range found {
		answers := newestFirst(ofLink.Answers)
		answers = answers[:min(len(answers), maxLinkAnswers)]
		if countPayees(NewestFirst(stored.Group(answers))) > maxLinkPayees {
			s.SharedLinks++
		} else {
			all = append(all, answers...)
		}
	}
	all = slices.CompactFunc(newestFirst(all), func(a, b *apiv1.Decision) bool { return a.Id == b.Id })
	return NewestFirst(stored.Group(all))
}

func countPayees(payments []*stored.Payment) int {
	var payees partySet
	for _, p := range payments {
		if payee := payeeOf(p); payee != nil {
			payees.findOrAdd(payee)
		}
	}
	return len(payees.all)
}

func bySuspicion(a, b *apiv1.Party) int {
	switch {
	case a.Listed == b.Listed:
		return cmp.Or(cmp.Compare(b.Links, a.Links), cmp.Compare(b.Frauds, a.Frauds), byPayments(a, b))
	case a.Listed:
		return -1
	}
	return 1
}

// withoutLarge keeps the payees that are listed, or of whose payments the links made at least a share.
func withoutLarge(ctx context.Context, source Source, payees []*apiv1.Party, share float64) (kept []*apiv1.Party, err error) {
	request := &apiv1.FindAnswersRequest{OnlyCount: true}
	for _, payee := range payees {
		mostAnswers := min(max(smallPayee, float64(payee.Payments)/share), MaxAnswers)
		request.Subjects = append(request.Subjects, payee.Subject)
		request.Limits = append(request.Limits, uint32(mostAnswers)+1)
	}
	response, err := source.Find(ctx, request)
	if err != nil {
		return nil, err
	}
	for i, payee := range payees {
		if payee.Listed || response.Found[i].Count < request.Limits[i] {
			kept = append(kept, payee)
		}
	}
	return kept, nil
}
