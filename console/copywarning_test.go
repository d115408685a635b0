package console_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/ownwrites"
)

// nodeWithoutCopy acknowledges changes to its inbox, but no other node confirms them.
type nodeWithoutCopy struct{ *fakeNode }

// dial returns a connection that answers each call by itself.
func (n nodeWithoutCopy) dial() (*grpc.ClientConn, error) {
	answer := func(
		_ context.Context, _ string, _, reply any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption,
	) error {
		if response, isWait := reply.(*apiv1.AwaitCopyResponse); isWait {
			response.Unconfirmed = true
		}
		return nil
	}
	return grpc.NewClient("passthrough:///node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		ownwrites.Interceptor(n.dial), grpc.WithChainUnaryInterceptor(answer))
}

func (n nodeWithoutCopy) HandleEntry(ctx context.Context, req *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	conn, err := n.dial()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if _, err := apiv1.NewInboxClient(conn).HandleEntry(ctx, req); err != nil {
		return nil, err
	}
	return n.fakeNode.HandleEntry(ctx, req)
}

func TestPageAfterAWriteWarnsOnceThatNoOtherNodeHasIt(t *testing.T) {
	for language, warning := range map[string]string{"en": ownwrites.Warning, "zh-CN": "更改已保存，但本机构的其他节点尚未确认收到副本。"} {
		warning = warning[:60]
		node := busyNode(time.Now())
		node.inbox = []*apiv1.InboxEntry{{Id: "e-1", What: "rules_changed", State: "new", AtMs: time.Now().UnixMilli()}}
		web := openConsole(t, nodeWithoutCopy{node}, "inbox")
		web.get(200, "inbox?lang="+language)
		wantTexts(t, web.post(200, "inbox/e-1", "state", "taken", "by", "Li"), warning)
		if strings.Contains(web.get(200, "inbox"), warning) {
			t.Errorf("%s: the next page repeats the warning", language)
		}
	}
}
