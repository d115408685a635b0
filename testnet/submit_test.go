package testnet

import (
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// submit sends an encoded command to one node, without retries.
func (n *network) submit(profile, nodeName string, signed []byte) (*apiv1.Receipt, error) {
	return apiv1.NewCommandsClient(n.conn(profile, nodeName)).Submit(n.ctx, &apiv1.SubmitRequest{Signed: signed})
}

// conn returns a plain gRPC connection to a node, with the certificate of the named profile. Calls
// on it bypass the validation and retries of package client.
func (n *network) conn(profile, nodeName string) grpc.ClientConnInterface {
	n.t.Helper()
	planned, err := n.planned(nodeName)
	if err != nil {
		n.t.Fatal(err)
	}
	conn, err := n.client(profile, nodeName).Conn(planned.API)
	if err != nil {
		n.t.Fatal(err)
	}
	return conn
}

func (n *network) author(profile string) *client.Author {
	n.t.Helper()
	a, err := client.NewAuthor(n.ctx, n.client(profile, "n1"))
	if err != nil {
		n.t.Fatal(err)
	}
	return a
}

// newListing returns the item and the body of one listing, ready to be signed. If expires is zero,
// the listing has no expiry date.
func newListing(expires time.Time, note string) ([]risk.Item, []risk.Body) {
	content := risk.ListingBody{Token: risk.Token{1}, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Note: note}
	data, err := content.Encode()
	if err != nil {
		panic(err)
	}
	body := risk.NewBody(data)
	item := risk.Item{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 1, Level: 2, List: risk.ListBlack,
		Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}
	if !expires.IsZero() {
		item.Expiry = expires.UnixMilli()
	}
	return []risk.Item{item}, []risk.Body{body}
}
