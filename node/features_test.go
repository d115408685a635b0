package node

import (
	"testing"

	"google.golang.org/grpc/peer"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

func TestJournalFindsACheckInTheLog(t *testing.T) {
	node := newTestNode(t)
	if _, err := node.newChecks().Answer(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: "T-1"},
		Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: "13800138000"}}}, node.creds.Identity); err != nil {
		t.Fatal(err)
	}
	keys := node.keys.Current()
	lookups, err := keys.Ring.AppendLookups(nil, risk.KindPhone, "13800138000", keys.Scopes)
	if err != nil {
		t.Fatal(err)
	}
	paid, _, _, err := node.features.lookback.FindPaid(risk.KindPhone, []risk.Token{lookups[0].Token})
	if checks := node.features.lookback.Stats().Notes; err != nil || len(paid) != 1 || checks != 1 {
		t.Errorf("the journal has %d checks and finds %d payees; %v", checks, len(paid), err)
	}
}

func TestOnlyTheOwnInstitutionSeesHowMuchANodeRecords(t *testing.T) {
	node := newTestNode(t)
	for institution, isShown := range map[string]bool{node.features.env.Institution(): true, "rival": false} {
		ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: callerInfo{identity: identity.Identity{Institution: institution}}})
		if recording := node.features.recordingFor(ctx, node.disk); (recording != nil) != isShown {
			t.Errorf("%s sees %v", institution, recording)
		}
	}
}
