package partners

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// fullPartner is a node that cannot store more hold requests.
type fullPartner struct {
	apiv1.PartnerNodesClient
	holds, others int // number of messages sent to it
}

func (f *fullPartner) DeliverMessages(_ context.Context, req *apiv1.DeliverMessagesRequest, _ ...grpc.CallOption) (*apiv1.DeliverMessagesResponse, error) {
	response := &apiv1.DeliverMessagesResponse{}
	for _, signed := range req.Messages {
		m, err := partner.Read(signed.Message)
		if err != nil {
			return nil, err
		}
		if m.What == partner.Ask {
			f.holds++
		} else {
			f.others++
		}
		// The field Later tells the sender why it must retry.
		response.Results = append(response.Results, &apiv1.DeliveredMessage{Later: "2000 holds already wait for an answer"})
	}
	return response, nil
}

// If a partner cannot store more holds, the sender stops after the first batch of requests. It
// still records for each request why it was not delivered.
func TestFullPartnerGetsOnlyFirstRequests(t *testing.T) {
	member, fullNode := newTestMember(t), &fullPartner{}
	for i := range 3 * maxMessagesPerCall {
		m := member.newMessage(i, "member", partner.Ask)
		if m.To = "acquirer"; i == 2*maxMessagesPerCall {
			m.What, m.Amount, m.Currency, m.Hours = partner.Warn, 0, "", 0
		}
		if err := member.signAndStore(m); err != nil {
			t.Fatal(err)
		}
	}
	nodes, err := member.Nodes()
	if err != nil {
		t.Fatal(err)
	}
	pending := member.messageStore.Undelivered("member")["acquirer"]
	for _, node := range nodes {
		if node.Institution == "acquirer" {
			if err := member.deliverInBatches(t.Context(), fullNode, node, pending); err != nil {
				t.Fatal(err)
			}
		}
	}
	if fullNode.holds != maxMessagesPerCall || fullNode.others != 1 {
		t.Errorf("got %d holds and %d warnings, want one batch of holds and 1 warning", fullNode.holds, fullNode.others)
	}
	for _, m := range pending {
		if reason := member.failures.reasonFor(m.About, ""); reason == nil || !strings.Contains(reason.Error(), "2000 holds already wait") {
			t.Fatalf("order %s: got reason %q, want the partner's reason", m.Orders[0], reason)
		}
	}
}
