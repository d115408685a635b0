package wire

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Listing converts a listing to its API message. The state is evaluated at now.
func Listing(detail *risk.ListingDetail, now int64) *apiv1.Listing {
	listing, body := &detail.Listing, &detail.Body
	message := &apiv1.Listing{
		Id: listing.ID.String(), Kind: listing.Item.Kind.String(), Scope: Scope(listing.Item.Scope),
		Epoch: uint32(body.Epoch), Token: append([]byte(nil), body.Token[:]...),
		Code: uint32(listing.Item.Code), Level: uint32(listing.Item.Level), List: listing.Item.List.String(),
		Advice: body.Action.String(), Reporter: listing.Reporter.String(), ReportedAtMs: listing.ReportedAt,
		ChangedAtMs: listing.ChangedAt, ExpiresAtMs: listing.Item.Expiry, SourceDateMs: listing.Item.SourceDate,
		State: listing.StateAt(now).String(), Origin: listing.Item.Origin.Kind.String(), Role: body.Part.String(),
		Category: body.Category, Purposes: body.Purposes.String(), LegalBasis: body.LegalBasis,
		OccurredFromMs: body.OccurredFrom, OccurredToMs: body.OccurredTo, FoundMs: body.Found,
		EffectiveMs: body.Effective, ReviewMs: body.Review, Channel: body.Channel, Reference: body.Reference,
		Tier: uint32(body.Tier), Handling: uint32(body.Handling), Exit: AppealInstructions(&body.Exit), // Exit holds the appeal instructions
		Note: body.Note, NoteZh: body.NoteZH, Revisions: uint32(listing.Revisions), EndedAtMs: listing.EndedAt,
		Ruling: detail.RulingState(), ContentLeaf: detail.ContentLeaf(),
	}
	if body.PlainToken != (risk.Token{}) {
		message.PlainToken = append([]byte(nil), body.PlainToken[:]...)
	}
	for _, token := range body.FormerTokens {
		message.FormerTokens = append(message.FormerTokens, token[:])
	}
	if !listing.Dispute.Complaint.IsZero() {
		// Late and VerifiesFromMs are the same deadline. If the complaint is still open at that
		// time, the listing can no longer advise more than identity verification.
		message.Complaint, message.VerifiesFromMs = listing.Dispute.Complaint.String(), listing.Dispute.Late
	}
	if !listing.Item.Origin.Ref.IsZero() {
		message.OriginRef = listing.Item.Origin.Ref.String()
	}
	for p := risk.PhasePre; p < risk.Phases; p++ {
		if body.Phases&(1<<p) != 0 {
			message.Phases = append(message.Phases, p.String())
		}
	}
	addAppealInChinese(message.Exit)
	message.Taken = CountsByMeasure(&listing.Taken) // how many institutions took each action because of the listing
	message.CaseId, message.Identifiers = caseListings(listing.Case)
	for _, e := range body.Evidence {
		message.Evidence = append(message.Evidence, &apiv1.Evidence{Hash: e.Hash[:], Type: e.Type, Holder: e.Holder.String()})
	}
	return message
}

// Outcomes converts the results of a command's items to API messages. leaf is the command's index
// in the ledger.
func Outcomes(outcomes []risk.Outcome, leaf uint64) []*apiv1.Outcome {
	messages := make([]*apiv1.Outcome, len(outcomes))
	for i, o := range outcomes {
		m := &apiv1.Outcome{Status: o.Status.String()}
		switch o.Status {
		case risk.Created, risk.CreatedAdditional:
			m.Status = risk.Created.String()
			m.Listing = risk.ItemID{Leaf: leaf, Item: uint16(i)}.String()
		case risk.Refused:
			m.Refusal = o.Refusal.String()
		case risk.Kept: // a document was accepted, so there is no listing id
		case risk.Erased: // callers see an erased listing as lifted
			m.Status, m.Listing = risk.Lifted.String(), o.Target.String()
		case risk.TooManyListings:
			m.Status, m.Listing = risk.Unchanged.String(), o.Target.String()
		default:
			m.Listing = o.Target.String()
		}
		messages[i] = m
	}
	return messages
}

// caseListings returns the id and the members of a case, the group of listings from one report.
func caseListings(c *risk.Case) (id string, members []*apiv1.CaseListing) {
	if c == nil || len(c.Members) == 0 {
		return "", nil
	}
	for _, m := range c.Members {
		members = append(members, &apiv1.CaseListing{Listing: m.Listing.String(), Kind: m.Kind.String(), AddedCard: m.IsAddedCard})
	}
	return c.ID().String(), members
}
