package siblings

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

const (
	// maxWait is how long a person waits for the copy of a write.
	maxWait    = 2 * time.Second
	retryDelay = 200 * time.Millisecond
)

// Service confirms that a sibling has this node's own data.
type Service struct {
	apiv1.UnimplementedSiblingsServer
	Env *env.Env
}

func (s Service) AwaitCopy(ctx context.Context, _ *apiv1.AwaitCopyRequest) (*apiv1.AwaitCopyResponse, error) {
	siblings, err := s.Env.Siblings()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	var isConfirmed atomic.Bool
	var calls sync.WaitGroup
	for _, sibling := range siblings {
		calls.Go(func() {
			for s.confirmCopy(ctx, sibling) != nil {
				if !env.Pause(ctx, retryDelay) {
					return
				}
			}
			isConfirmed.Store(true)
			cancel()
		})
	}
	calls.Wait()
	return &apiv1.AwaitCopyResponse{Unconfirmed: len(siblings) > 0 && !isConfirmed.Load()}, nil
}

// confirmCopy returns nil once a sibling has all own data of this node.
func (s Service) confirmCopy(ctx context.Context, sibling *risk.NodeRecord) error {
	conn, err := s.Env.Dial(sibling)
	if err != nil {
		return err
	}
	_, err = apiv1.NewSiblingsClient(conn).CopyNow(ctx, &apiv1.CopyNowRequest{Node: s.Env.ID.String()})
	if err != nil {
		return err
	}
	return s.runAllSteps(ctx, sibling) // closed days are sent by the node that has them
}

func (s Service) CopyNow(ctx context.Context, req *apiv1.CopyNowRequest) (*apiv1.CopyNowResponse, error) {
	siblings, err := s.Env.Siblings()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(siblings, func(n *risk.NodeRecord) bool { return n.Node.String() == req.Node })
	if i < 0 {
		return nil, status.Error(codes.NotFound, "node: this node knows no other node of its institution with that id")
	}
	return &apiv1.CopyNowResponse{}, s.runAllSteps(ctx, siblings[i])
}

// runAllSteps copies all kinds now. It marks no sibling as down, because a large copy may take longer
// than a person waits.
func (s Service) runAllSteps(ctx context.Context, sibling *risk.NodeRecord) error {
	var copies errgroup.Group
	for _, step := range s.Env.OwnData.CopySteps() {
		copies.Go(func() error { return Copy(ctx, s.Env, step, sibling) })
	}
	return copies.Wait()
}
