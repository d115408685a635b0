package console_test

import (
	"context"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// fakeLinkNode has one inbox entry about a merchant link. A link ties a merchant's new number to an
// existing fraud case.
type fakeLinkNode struct {
	*fakeNode
	entry *apiv1.InboxEntry
}

func (node *fakeLinkNode) Inbox(_ context.Context, _ uint64, _ []string, each func(*apiv1.InboxEntry) error) error {
	return each(node.entry)
}

func (node *fakeNode) AnswerLink(_ context.Context, id, answer string) (*apiv1.MerchantLink, error) {
	node.linkDecisions = append(node.linkDecisions, id+" "+answer)
	return nil, nil
}

func (node *fakeNode) EnterLink(ctx context.Context, id string) (*apiv1.MerchantLink, error) {
	return node.AnswerLink(ctx, id, "entered")
}

func (node *fakeNode) RefuseLink(ctx context.Context, id, reason string) (*apiv1.MerchantLink, error) {
	return node.AnswerLink(ctx, id, "refused "+reason)
}

func (*fakeNode) ReadWatched(context.Context, risk.Kind, *client.RowReader, bool, func(int, error)) ([]risk.TokenLookup, *client.CreditCodes, error) {
	return nil, &client.CreditCodes{}, nil
}

func (*fakeNode) WatchCreditCodes(context.Context, *client.CreditCodes) ([]*apiv1.MerchantLink, client.IdentifiersByToken, error) {
	return nil, nil, nil
}

func TestLinksAreDecidedInTheInbox(t *testing.T) {
	link := &apiv1.MerchantLink{Id: "ab12", State: "asked", CaseListing: "9.1", Code: 9, Acquirer: "0203"}
	node := &fakeLinkNode{fakeNode: withRole(t, &fakeNode{}, "member"), entry: &apiv1.InboxEntry{Id: "link-ab12", What: "link_asked", State: "new", MerchantLink: link}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox?what=links"), "Does the number belong to this case?", "Yes, it belongs to the case", "No, it does not")
	web.post(200, "inbox-link/ab12", "choice", "yes")

	// IsOwnCode means that the acquirer code 0203 belongs to member-2.
	link.State, link.Institution, link.IsOwnCode, node.entry.What = "yes", "member-2", true, "link_requested"
	node.fakeNode = withRole(t, &fakeNode{linkDecisions: node.linkDecisions}, "hub")
	web = openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox"), "member-2 has confirmed", "own acquirer code", "Record the link", "Reject: it is a different merchant")
	web.post(200, "inbox-link/ab12", "choice", "other_merchant")
	web.post(200, "inbox-link/ab12", "choice", "enter")
	if want := []string{"ab12 yes", "ab12 refused other_merchant", "ab12 entered"}; !slices.Equal(node.linkDecisions, want) {
		t.Errorf("got %q, want %q", node.linkDecisions, want)
	}
}
