package usecase_test

import (
	"context"
	"math"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// terminatedNode has one termination, and the links of the whole network.
type terminatedNode struct {
	termination *apiv1.Listing
	links       []*apiv1.Listing
}

func (*terminatedNode) Profile() *client.Profile { return &client.Profile{Reporter: "0a"} }

func (*terminatedNode) ListedSubject(_ context.Context, kind risk.Kind, _ string) (*apiv1.Subject, error) {
	return &apiv1.Subject{Kind: kind.String()}, nil
}

func (n *terminatedNode) ListingsOf(context.Context, string, []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	return []*apiv1.Listing{n.termination}, nil
}

func (n *terminatedNode) Find(_ context.Context, _ *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (string, error) {
	return "", visit(&apiv1.FindListingsResponse{Listings: n.links})
}

func (n *terminatedNode) link(source risk.ListingID) {
	n.links = append(n.links, &apiv1.Listing{Origin: "link", OriginRef: risk.LinkOrigin(source).Ref.String(), ExpiresAtMs: math.MaxInt64})
}

func TestTerminationIsNotReplacedAgainstAComplaintOrTheHub(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*terminatedNode)
		refusal string
	}{
		"an open complaint":        {func(n *terminatedNode) { n.termination.VerifiesFromMs = 1 }, "complaint"},
		"a suspension":             {func(n *terminatedNode) { n.termination.State = "suspended" }, "suspended"},
		"a cap":                    {func(n *terminatedNode) { n.termination.Ruling = "binding" }, "capped"},
		"a link":                   {func(n *terminatedNode) { n.link(risk.ListingID{Leaf: 7, Item: 1}) }, "linked"},
		"the link of another case": {func(n *terminatedNode) { n.link(risk.ListingID{Leaf: 8, Item: 1}) }, ""},
		"a dismissed complaint":    {func(n *terminatedNode) { n.termination.Complaint = "c1" }, ""},
	} {
		node := &terminatedNode{termination: &apiv1.Listing{
			Id: "7.0", Kind: "merchant", Reporter: "0a", State: "active", Purposes: "onboarding",
			Origin: "own", OriginRef: risk.TerminationOrigin.Ref.String(),
			Identifiers: []*apiv1.CaseListing{{Listing: "7.0", Kind: "merchant"}, {Listing: "7.1", Kind: "company"}},
		}}
		c.change(node)
		form := risk.Termination{Identifiers: map[risk.Kind]string{risk.KindMerchant: "0102/4711"}}
		_, err := usecase.PlanTerminationCorrection(t.Context(), node, form)
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: got %v, want a refusal with %q", name, err, c.refusal)
		}
	}
}
