package exceptions

import (
	"context"
	"io"
	"testing"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// directLink passes identity checks to a sibling, however long that takes.
type directLink struct {
	grpc.ClientConnInterface
	grpc.ClientStream
	sibling *testNode
}

func (l directLink) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return l, nil
}

func (l directLink) SendMsg(request any) error {
	l.sibling.handlePeerRequest(request.(*apiv1.IdentityChecksRequest))
	return nil
}

func (directLink) CloseSend() error  { return nil }
func (directLink) RecvMsg(any) error { return io.EOF }

func TestSiblingLearnsOfAVerificationAndItsOutcomeAtOnce(t *testing.T) {
	for _, result := range []string{"approved", "fraud"} {
		node, sibling := newTestNode(t), newTestNode(t)
		node.prepareVerifications(risk.FirstProtocolWithDuties)
		sibling.prepareVerifications(risk.FirstProtocolWithDuties)
		node.env.Nodes = func() ([]*risk.NodeRecord, error) {
			return []*risk.NodeRecord{{Node: risk.ID{2}, Institution: "member"}}, nil
		}
		node.env.Dial = func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return directLink{sibling: sibling}, nil }
		node.runVerificationStep("passed")
		sibling.runVerificationStep("allow id=2")
		node.runVerificationStep(result)
		sibling.runVerificationStep("step_up id=2")
	}
}
