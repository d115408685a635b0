package inbox

import (
	"context"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// fakePartners simulates the nodes of two partners and counts status requests.
type fakePartners struct {
	inbox    *testInbox
	search   departureSearch
	statuses map[string]*apiv1.NodeStatusResponse // by institution; nil if its node is down
	requests int
}

func newFakePartners(t *testing.T) *fakePartners {
	p := &fakePartners{inbox: newTestInbox(t, acquirerID), statuses: map[string]*apiv1.NodeStatusResponse{}}
	p.inbox.Nodes = func() ([]*risk.NodeRecord, error) {
		return []*risk.NodeRecord{{Node: risk.ID{2}, Institution: "wallet"}, {Node: risk.ID{3}, Institution: "bank"}}, nil
	}
	return p
}

func (p *fakePartners) fetchStatuses(_ context.Context, nodes []*risk.NodeRecord) (statuses []*apiv1.NodeStatusResponse) {
	for _, node := range nodes {
		statuses, p.requests = append(statuses, p.statuses[node.Institution]), p.requests+1
	}
	return statuses
}

// catchUp makes an institution's node report an up-to-date ledger. The node also reports the
// institution's departure, which is "suspended", "exited" or empty.
func (p *fakePartners) catchUp(institution, departure string) {
	p.statuses[institution] = &apiv1.NodeStatusResponse{Size: p.inbox.Store.Head().Size, Departure: departure}
}

func (p *fakePartners) setWalletStage(to risk.Stage) {
	p.inbox.Apply(p.inbox.Hub, &risk.ChangeStage{Reporter: p.inbox.Members[0].ID, To: to}, nil, nil)
}

// wantEntry polls the partners' nodes to find out which partners are suspended or have left. It
// then verifies the wallet's inbox entry and the number of status requests.
func (p *fakePartners) wantEntry(wantState string, requests int) {
	t := p.inbox.t
	t.Helper()
	p.requests = 0
	requireNoError(t, p.inbox.findDepartures(t.Context(), &p.search, p.fetchStatuses))
	if got := p.inbox.entryState(PartnerEntryID("wallet")); got != wantState || p.requests != requests || p.inbox.Get(PartnerEntryID("bank")) != nil {
		t.Errorf("got %q after %d requests, and bank entry %v; want %q after %d", got, p.requests, p.inbox.Get(PartnerEntryID("bank")), wantState, requests)
	}
}

func TestSuspendedPartnerIsIdentifiedAfterItsNodeCatchesUp(t *testing.T) {
	partners := newFakePartners(t)
	partners.wantEntry("", 0)
	partners.catchUp("wallet", "")
	partners.setWalletStage(risk.StageSuspended)
	partners.wantEntry("", 2) // the wallet's node is behind, and the bank's is down
	partners.catchUp("wallet", "suspended")
	partners.wantEntry("partner_suspended new", 2)
	partners.catchUp("bank", "")
	partners.wantEntry("partner_suspended new", 1)
	partners.wantEntry("partner_suspended new", 0)

	_, err := partners.inbox.Handle(PartnerEntryID("wallet"), StateDone, "Li", "")
	requireNoError(t, err)
	partners.search = departureSearch{} // the node restarts
	partners.wantEntry("partner_suspended done", 2)
	partners.setWalletStage(risk.StageExited)
	partners.catchUp("wallet", "exited")
	partners.wantEntry("partner_exited new", 2)
}

func TestLiftedSuspensionClosesUntouchedEntry(t *testing.T) {
	for state, want := range map[string]string{StateNew: "partner_resumed done", StateClaimed: "partner_resumed new"} {
		partners := newFakePartners(t)
		partners.setWalletStage(risk.StageSuspended)
		partners.catchUp("wallet", "suspended")
		partners.wantEntry("partner_suspended new", 2)
		if state == StateClaimed {
			_, err := partners.inbox.Handle(PartnerEntryID("wallet"), StateClaimed, "Li", "")
			requireNoError(t, err)
		}
		partners.setWalletStage(risk.StageLive)
		partners.wantEntry(want, 0)
		if departure := DepartureOf(partners.inbox.Get(PartnerEntryID("wallet"))); departure != "" {
			t.Errorf("the wallet is still %s", departure)
		}
	}
}
