package console_test

import (
	"context"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// fakeLinkNode records decisions about links.
type fakeLinkNode struct {
	*fakeNode
	entry     *apiv1.InboxEntry
	decisions []string
}

func (n *fakeLinkNode) Inbox(_ context.Context, _ uint64, _ []string, each func(*apiv1.InboxEntry) error) error {
	return each(n.entry)
}

func (n *fakeLinkNode) AnswerLink(_ context.Context, id, answer string) (*apiv1.MerchantLink, error) {
	n.decisions = append(n.decisions, id+" "+answer)
	return nil, nil
}

func (n *fakeLinkNode) EnterLink(ctx context.Context, id string) (*apiv1.MerchantLink, error) {
	return n.AnswerLink(ctx, id, "entered")
}

func (n *fakeLinkNode) RefuseLink(ctx context.Context, id, reason string) (*apiv1.MerchantLink, error) {
	return n.AnswerLink(ctx, id, "refused "+reason)
}

func (*fakeLinkNode) ReadWatched(context.Context, risk.Kind, *client.RowReader, bool, func(int, error)) ([]risk.TokenLookup, *client.CreditCodes, error) {
	return nil, &client.CreditCodes{}, nil
}

func (*fakeLinkNode) WatchCreditCodes(context.Context, *client.CreditCodes) ([]*apiv1.MerchantLink, client.IdentifiersByToken, error) {
	return nil, nil, nil
}

func TestLinksAreDecidedInTheInbox(t *testing.T) {
	link := &apiv1.MerchantLink{Id: "ab12", State: "asked", CaseListing: "9.1", Code: 9, Acquirer: "0203"}
	n := &fakeLinkNode{fakeNode: withRole(t, &fakeNode{}, "member"), entry: &apiv1.InboxEntry{Id: "link-ab12", What: "link_asked", State: "new", MerchantLink: link}}
	p := openConsole(t, n, "")
	wantTexts(t, p.get(200, "inbox?what=links"), "Does the number belong to this case?", "Yes, it belongs to the case", "No, it does not")
	p.post(200, "inbox-link/ab12", "choice", "yes")

	link.State, link.Institution, link.IsOwnCode, n.entry.What = "yes", "member-2", true, "link_requested"
	n.fakeNode = withRole(t, &fakeNode{}, "hub")
	p = openConsole(t, n, "")
	wantTexts(t, p.get(200, "inbox"), "member-2 says", "which is its own", "Enter the link", "Refuse: it is a different merchant")
	p.post(200, "inbox-link/ab12", "choice", "other_merchant")
	p.post(200, "inbox-link/ab12", "choice", "enter")
	if want := []string{"ab12 yes", "ab12 refused other_merchant", "ab12 entered"}; !slices.Equal(n.decisions, want) {
		t.Errorf("got %q, want %q", n.decisions, want)
	}
}
