package client

import (
	"context"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// KeptDays returns the latest version of each closed day on the node, still encrypted. If ownOnly
// is set, it omits other institutions' days, which only the hub and auditors can read.
func (c *Client) KeptDays(ctx context.Context, from, to string, ownOnly bool) (days []*apiv1.ClosedDay, err error) {
	fetch := func(after string) (*apiv1.ListDaysResponse, error) {
		request := &apiv1.ListDaysRequest{From: from, To: to, Own: ownOnly, After: after}
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListDaysResponse, error) {
			return apiv1.NewFiguresClient(conn).ListDays(ctx, request)
		})
	}
	_, err = loop.Pages("", fetch, func(page *apiv1.ListDaysResponse) (bool, error) {
		days = append(days, page.Days...)
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	return days, nil
}

// KeepDays stores closed days on our node, which forwards them to the hub.
func (c *Client) KeepDays(ctx context.Context, days []*apiv1.ClosedDay) error {
	_, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.KeepDaysResponse, error) {
		return apiv1.NewFiguresClient(conn).KeepDays(ctx, &apiv1.KeepDaysRequest{Days: days})
	})
	return err
}

// DayCommitments returns the hashes of closed days in the ledger.
func (c *Client) DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListCommitmentsResponse, error) {
		return apiv1.NewFiguresClient(conn).ListCommitments(ctx, &apiv1.ListCommitmentsRequest{From: from, To: to})
	})
	committed := map[risk.Hash]bool{}
	for _, raw := range out.GetHashes() {
		if len(raw) == len(risk.Hash{}) {
			committed[risk.Hash(raw)] = true
		}
	}
	return committed, err
}

// CountPayments returns how many checks our nodes have answered since the given time, by hour and
// advice.
func (c *Client) CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error) {
	in := &apiv1.CountPaymentsRequest{FromMs: max(0, since.UnixMilli())}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.CountPaymentsResponse, error) {
		return apiv1.NewCountsClient(conn).CountPayments(ctx, in)
	})
}
