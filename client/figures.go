package client

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// ClosedDaySource is the part of [Client] that fetches closed days for a monthly report. A closed day is
// an institution's final, encrypted payment statistics for one day.
type ClosedDaySource interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error)
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
	Profile() *Profile
}

// FigureNode is the part of [Client] that handles payment figures. KeepDays stores closed days, and
// KeptDays fetches them.
type FigureNode interface {
	SealingNode
	ClosedDaySource
	KeepDays(ctx context.Context, days []*apiv1.ClosedDay) error
}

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

// DecryptDays decrypts closed days. Days that are invalid or were not encrypted for us are returned
// separately. A day can be unreadable if, say, we became an auditor after it was closed.
func DecryptDays(
	profile *Profile, closedDays []*apiv1.ClosedDay,
) (days []figures.Day, unreadable []figures.Remark, err error) {
	if len(closedDays) == 0 {
		return nil, nil, nil
	}
	keys, err := profile.sealingKeys()
	if err != nil {
		return nil, nil, err
	}
	for _, day := range closedDays {
		decrypted, err := decryptDay(day, keys)
		if err != nil {
			unreadable = append(unreadable, figures.Remark{Institution: day.Institution, From: day.Date, To: day.Date})
			continue
		}
		days = append(days, *decrypted)
	}
	return days, unreadable, nil
}

// CommitDays writes the hashes of our closed days in a date range to the ledger, unless they are
// already there. It returns how many it wrote. It requires protocol version 7.
func CommitDays(ctx context.Context, node FigureNode, sender Sender, from, until string) (int, error) {
	committed, err := node.DayCommitments(ctx, from, until)
	if err != nil {
		return 0, err
	}
	closedDays, err := node.KeptDays(ctx, from, until, true)
	if err != nil {
		return 0, err
	}
	days, _, err := DecryptDays(node.Profile(), closedDays)
	if err != nil {
		return 0, err
	}
	params := &risk.CloseDays{}
	for i := range days {
		if hash := risk.CommitDay(days[i].CommitmentText()); !committed[hash] && len(days[i].Salt) > 0 {
			params.Days = append(params.Days, risk.DayCommitment{
				Day:     risk.DayNumber(days[i].Date),
				Version: uint16(days[i].Version),
				Hash:    hash,
			})
		}
	}
	for batch := range slices.Chunk(params.Days, risk.MaxDaysAtOnce) {
		if _, err := sender.Do(ctx, &risk.CloseDays{Days: batch}, nil, nil); err != nil {
			return 0, err
		}
	}
	return len(params.Days), nil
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

func decryptDay(closedDay *apiv1.ClosedDay, keys [][]byte) (*figures.Day, error) {
	text, err := sealed.Open(closedDay.Sealed, keys...)
	if err != nil {
		return nil, err
	}
	day := &figures.Day{}
	if err := json.Unmarshal(text, day); err != nil {
		return nil, err
	}
	if day.Date != closedDay.Date || day.Version != int(closedDay.Version) {
		return nil, errors.New("date: the content belongs to another day or version")
	}
	// The decrypted content could claim any institution, so use the sender that the node recorded.
	day.Institution = closedDay.Institution
	day.ClosedAt = closedDay.ClosedAtMs
	return day, day.Validate()
}
