package usecase

import (
	"cmp"
	"context"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// The kinds of [ReleaseObstacle].
const (
	ReleaseOwnListing   WarningKind = "release_own_listing"
	ReleaseOwnAdvice    WarningKind = "release_own_advice"
	ReleaseUndisputable WarningKind = "release_undisputable"
	ReleaseTooBroad     WarningKind = "release_too_broad"
	ReleaseOldTokenKey  WarningKind = "release_old_token_key"
)

// ReleaseObstacle is a reason why a release adds no exception.
type ReleaseObstacle struct {
	Warning
	Listing *apiv1.Listing // nil unless it is about one listing
}

func (p *ReleasePlan) addObstacle(kind WarningKind, listing *apiv1.Listing, text i18n.Text) {
	p.Obstacles = append(p.Obstacles, ReleaseObstacle{Warning{Kind: kind, Text: text}, listing})
}

// Plan looks up the parties' current listings, complaints and exceptions.
func (r Release) Plan(ctx context.Context, node *client.Client) (*ReleasePlan, error) {
	if !MayBeFalsePositive(r.Decision) {
		return nil, problem.Errorf("only a stopped payment that is not recorded as fraud or charged back can be released")
	}
	if err := ValidateComplaintFiler(node.Profile()); err != nil {
		return nil, err
	}
	plan := &ReleasePlan{Release: r, node: node}
	for i, subject := range r.Decision.Subjects {
		if !r.isStoppedByListing(int32(i)) {
			continue
		}
		if err := plan.addParty(ctx, subject); err != nil {
			return nil, err
		}
	}
	return plan, nil
}

// isStoppedByListing reports whether a subject's listing stopped the payment. A listing that only advises
// observe counts if a network rule stopped the payment, because the rule may have read that listing.
func (r Release) isStoppedByListing(subject int32) bool {
	answer := r.Decision.Answer
	hasNetworkRule := slices.ContainsFunc(r.OtherReasons(), func(reason *apiv1.Reason) bool {
		return StopSourceOf(reason) == StoppedByNetworkRule
	})
	return slices.ContainsFunc(answer.Reasons, func(reason *apiv1.Reason) bool {
		isInCase := slices.ContainsFunc(reason.Matched, func(m *apiv1.Matched) bool { return m.Subject == subject })
		if reason.Listing == "" || reason.Subject != subject && !isInCase {
			return false
		}
		mayDelay := reason.Satisfied && answer.Settlement != ""
		return adviceStops(reason.Advice) || mayDelay || hasNetworkRule && reason.Advice == risk.Observe.String()
	})
}

func (p *ReleasePlan) addParty(ctx context.Context, subject *apiv1.Subject) error {
	network, err := p.node.Network(ctx)
	if err != nil {
		return err
	}
	exact := narrowestTokens(subject, network.Epochs)
	if len(exact) < len(network.Epochs) { // an exception would hide listings that we cannot look up
		p.addObstacle(ReleaseOldTokenKey, nil, i18n.Textf("the token key was rotated after this decision; start from a newer payment"))
		return nil
	}
	party := &ReleasedParty{Subject: &apiv1.Subject{Kind: subject.Kind, Role: subject.Role, Tokens: exact}, leaf: network.Head.GetSize() - 1}
	isClosed := func(t *apiv1.AskedToken) bool { return !slices.Contains(network.Epochs, t.Epoch) }
	whole := &apiv1.Subject{Kind: subject.Kind, Role: subject.Role, Tokens: slices.DeleteFunc(slices.Clone(subject.Tokens), isClosed)}
	if party.Listings, err = p.currentListings(ctx, whole); err != nil || len(party.Listings) == 0 {
		return err
	}
	p.Parties = append(p.Parties, party)
	if slices.ContainsFunc(exact, coversOthers) {
		p.addObstacle(ReleaseTooBroad, nil,
			i18n.Textf("the exception would cover a whole IP range or domain; file a complaint, and add an exception for the exact address yourself"))
	}
	if err := p.readComplaints(ctx, party); err != nil {
		return err
	}
	return p.readOwnAdvice(ctx, party, whole)
}

// narrowestTokens returns the subject's first token under each key. A check lists the identifier itself before
// its other spellings, ranges and parent domains, and an exception for one token applies to the whole subject.
func narrowestTokens(subject *apiv1.Subject, epochs []uint32) (tokens []*apiv1.AskedToken) {
	for _, epoch := range epochs {
		i := slices.IndexFunc(subject.Tokens, func(t *apiv1.AskedToken) bool {
			return t.Epoch == epoch && cmp.Or(t.Kind, subject.Kind) == subject.Kind
		})
		if i >= 0 {
			tokens = append(tokens, subject.Tokens[i])
		}
	}
	return tokens
}

// coversOthers reports whether an exception for the token would also apply to other addresses or to subdomains.
func coversOthers(t *apiv1.AskedToken) bool {
	switch t.Scope.GetFamily() {
	case uint32(risk.FamilyIPv4):
		return t.Scope.Length < 32
	case uint32(risk.FamilyIPv6):
		return t.Scope.Length < 128
	}
	return t.Scope.GetFamily() == uint32(risk.FamilyDomain)
}

func (p *ReleasePlan) currentListings(ctx context.Context, subject *apiv1.Subject) (listings []*ReleasedListing, err error) {
	for _, t := range subject.Tokens {
		found, err := p.node.ListingsOf(ctx, cmp.Or(t.Kind, subject.Kind), []*apiv1.AskedToken{t})
		if err != nil {
			return nil, err
		}
		for _, listing := range found {
			state, _ := risk.ParseListingState(listing.State) // an unknown state counts as current
			if state.Terminal() || slices.ContainsFunc(listings, func(l *ReleasedListing) bool { return l.Id == listing.Id }) {
				continue
			}
			id, err := risk.ParseItemID(listing.Id)
			if err != nil {
				return nil, err
			}
			listings = append(listings, &ReleasedListing{Listing: listing, IsNew: !p.isInDecision(listing), id: id})
		}
	}
	return listings, nil
}

func (r Release) isInDecision(listing *apiv1.Listing) bool {
	return slices.ContainsFunc(r.Decision.Answer.Reasons, func(reason *apiv1.Reason) bool {
		return reason.Listing == listing.Id || listing.CaseId != "" && reason.CaseId == listing.CaseId
	})
}

func (l *ReleasedListing) caseKey() string { return cmp.Or(l.CaseId, l.Id) }

// readComplaints finds out which listings have or can get a complaint, and sets the party's deadline.
func (p *ReleasePlan) readComplaints(ctx context.Context, party *ReleasedParty) error {
	for _, l := range party.Listings {
		refusal, err := p.complaintRefusal(ctx, l)
		if err != nil {
			return err
		}
		switch {
		case l.Reporter == p.node.Profile().Reporter:
			p.addObstacle(ReleaseOwnListing, l.Listing, i18n.Textf("listing %s is your own; if it is wrong, lift it first", l.Id))
		case risk.IsSecretRisk(l.Code):
			p.addObstacle(ReleaseUndisputable, l.Listing,
				i18n.Textf("listing %s concerns money laundering; do not tell the customer, and ask your compliance officer", l.Id))
		case refusal == risk.AlreadyExists.String():
			l.HasComplaint = true
		case refusal == risk.NotPermitted.String():
			p.addObstacle(ReleaseUndisputable, l.Listing, i18n.Textf("listing %s comes from an authority, and only that authority can change it", l.Id))
		case refusal != "":
			p.addObstacle(ReleaseUndisputable, l.Listing, i18n.Textf("listing %s cannot be disputed: %s", l.Id, ComplaintRefusal(refusal).Text))
		}
		now := wallclock.Now().UnixMilli()
		deadline, err := p.deadlineOf(ctx, l, now)
		if err != nil {
			return err
		}
		party.UntilMS = max(party.UntilMS, min(deadline, now+risk.RetentionMillis))
	}
	return nil
}

// complaintRefusal returns why a complaint about a listing would be refused, or "". A complaint covers the whole
// case, but while it waits at the hub, the node reports it only for the listing that it names.
func (p *ReleasePlan) complaintRefusal(ctx context.Context, l *ReleasedListing) (string, error) {
	refusals, err := p.node.ComplaintRefusals(ctx, l.id)
	if refusal := cmp.Or(refusals...); err != nil || refusal != "" || len(l.Identifiers) == 0 {
		return refusal, err
	}
	ids := make([]risk.ListingID, len(l.Identifiers))
	for i, member := range l.Identifiers {
		if ids[i], err = risk.ParseItemID(member.Listing); err != nil {
			return "", err
		}
	}
	refusals, err = p.node.ComplaintRefusals(ctx, ids...)
	if err != nil || !slices.Contains(refusals, risk.AlreadyExists.String()) {
		return "", err
	}
	return risk.AlreadyExists.String(), nil
}

// deadlineOf returns the next deadline of a listing's open complaint. If there is none, it returns the deadline
// of a complaint that is opened now.
func (p *ReleasePlan) deadlineOf(ctx context.Context, l *ReleasedListing, now int64) (int64, error) {
	if l.HasComplaint && l.Complaint != "" {
		complaint, err := p.node.Complaint(ctx, l.Complaint, 0)
		callErr, isCallError := errors.AsType[*client.CallError](err)
		if isDeleted := isCallError && callErr.IsNotFound(); err != nil && !isDeleted {
			return 0, err
		}
		for _, deadline := range []int64{complaint.GetDueMs(), complaint.GetEndsMs()} {
			if deadline > now {
				return deadline, nil
			}
		}
	}
	holidays := &risk.Holidays{}
	_, err := p.node.Complaints(ctx, &apiv1.ListComplaintsRequest{Listing: l.Id, Limit: 1}, func(page *apiv1.ListComplaintsResponse) error {
		for _, period := range page.Closed {
			holidays.Periods = append(holidays.Periods, risk.Holiday{From: period.FromMs, To: period.ToMs})
		}
		return nil
	})
	return holidays.AddDays(now, risk.AnswerDays), err
}

// readOwnAdvice asks for the subject's current advice, because the list of exceptions omits private lists.
// The node refuses if its data is stale, so a release never hides listings that the node has missed.
func (p *ReleasePlan) readOwnAdvice(ctx context.Context, party *ReleasedParty, subject *apiv1.Subject) error {
	preview, err := p.node.PreviewAdvice(ctx, subject)
	for _, reason := range preview.GetReasons() {
		switch {
		case reason.Rule != risk.ReasonOverride:
		case reason.Advice == risk.Allow.String():
			party.AllowedUntilMS = max(party.AllowedUntilMS, reason.ExpiresAtMs)
		default:
			p.addOwnAdvice(reason.Advice, reason.Text)
		}
	}
	isApplied := func(r *apiv1.Reason) bool { return r.Rule == "" && r.Advice != risk.Allow.String() }
	if slices.ContainsFunc(preview.GetReasons(), isApplied) {
		party.AllowedUntilMS = 0
	}
	if err != nil || party.AllowedUntilMS == 0 {
		return err
	}
	hidden, err := privateListsOf(ctx, p.node, subject) // an allow exception hides them from the preview
	for _, list := range hidden {
		p.addOwnAdvice(list.Advice, list.Id+", "+list.Source)
	}
	return err
}

func (p *ReleasePlan) addOwnAdvice(advice, source string) {
	p.addObstacle(ReleaseOwnAdvice, nil,
		i18n.Textf("your own exception or list advises %s (%s); if that is wrong, remove it first", i18n.Keyword(advice), source))
}
