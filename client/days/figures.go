package days

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// ClosedDaySource is the part of [client.Client] that fetches closed days for a monthly report. A closed day is
// an institution's final, encrypted payment statistics for one day.
type ClosedDaySource interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error)
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
	Profile() *client.Profile
}

// FigureNode is the part of [client.Client] that handles payment figures. KeepDays stores closed days, and
// KeptDays fetches them.
type FigureNode interface {
	client.SealingNode
	ClosedDaySource
	KeepDays(ctx context.Context, days []*apiv1.ClosedDay) error
}

// DecryptDays decrypts closed days. Days that are invalid or were not encrypted for us are returned
// separately. A day can be unreadable if, say, we became an auditor after it was closed.
func DecryptDays(
	profile *client.Profile, closedDays []*apiv1.ClosedDay,
) (days []figures.Day, unreadable []figures.Remark, err error) {
	if len(closedDays) == 0 {
		return nil, nil, nil
	}
	keys, err := profile.LoadSealingKeys()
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
func CommitDays(ctx context.Context, node FigureNode, sender client.Sender, from, until string) (int, error) {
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
