package web

import (
	"context"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// LookUp returns the answer that a check of tokens would get now. It counts no payment and raises no alert.
// The result is nil if the node gives no current answer, so a page must work without it.
func (pc *Page) LookUp(request *apiv1.CheckRequest) (answer *apiv1.CheckResponse) {
	node, err := pc.Session.Client()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(pc.Context(), SlowDataTimeout)
	defer cancel()
	keys, err := node.Keyring(ctx)
	if err != nil {
		return nil
	}
	empty, _ := new(client.Question).Request(keys, nil)
	request.LookUp, request.ScopesVersion = true, empty.ScopesVersion
	err = node.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		answer, err = apiv1.NewChecksClient(conn).Check(ctx, request)
		return err
	})
	if err != nil || answer.Stale {
		return nil
	}
	return answer
}
