// Package days closes an institution's business days, and builds monthly reports from their figures.
package days

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// CloseDayResult is the result of closing one day.
type CloseDayResult struct {
	Date     string `json:"date"`
	Version  int    `json:"version"`
	Payments int64  `json:"payments"`
	Before   int64  `json:"payments_before"` // in the previous version, or zero
	State    string `json:"state"`           // closed, corrected, unchanged, sealed again or differs
	// Amounts and AmountsBefore are the totals by currency of the new and the previous version.
	Amounts       []figures.Sum `json:"amounts"`
	AmountsBefore []figures.Sum `json:"amounts_before"`
	// StoredWithoutWalletNames means that the stored version is the same, except that it lacks wallet
	// names, such as K PLUS. A correction adds them.
	StoredWithoutWalletNames bool `json:"lacks_wallet_names,omitempty"`
}

// CloseDays encrypts and stores our institution's figures for the given days.
//
// If a day was already closed with different figures, it gets the state "differs" and nothing is
// stored. With allowCorrection, a new version of that day is stored instead. Unchanged days are
// then re-encrypted for the current readers.
//
// Wallet names must come from a [WalletNamer].
func CloseDays(
	ctx context.Context, node FigureNode, days []figures.Day, allowCorrection bool, now time.Time,
) ([]CloseDayResult, error) {
	if err := validateDays(days, now); err != nil {
		return nil, err
	}
	readers, err := readersOfFigures(ctx, node)
	if err != nil {
		return nil, err
	}
	previousVersions, err := previousDays(ctx, node, days)
	if err != nil {
		return nil, err
	}
	var (
		results      []CloseDayResult
		closedDays   []*apiv1.ClosedDay
		hasDifferent bool
	)
	for i := range days {
		result := compareDay(&days[i], previousVersions, allowCorrection, now)
		hasDifferent = hasDifferent || result.State == "differs"
		results = append(results, result)
		if result.State == "unchanged" || hasDifferent {
			continue
		}
		if err := days[i].Validate(); err != nil {
			return nil, fmt.Errorf("%s: %w", result.Date, err)
		}
		text, err := json.Marshal(&days[i])
		if err != nil {
			return nil, err
		}
		encrypted, err := sealed.SealLongText(text, readers...)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", result.Date, err)
		}
		closedDays = append(closedDays, &apiv1.ClosedDay{
			Date:       result.Date,
			Version:    uint32(result.Version),
			ClosedAtMs: now.UnixMilli(),
			Sealed:     encrypted,
			Again:      result.State == "sealed again",
		})
	}
	if hasDifferent {
		return results, nil
	}
	return results, storeDays(ctx, node, closedDays)
}

// previousDays returns our stored days in the date range of days.
func previousDays(ctx context.Context, node ClosedDaySource, days []figures.Day) ([]figures.Day, error) {
	closedDays, err := node.KeptDays(ctx, days[0].Date, days[len(days)-1].Date, true)
	if err != nil {
		return nil, err
	}
	previousVersions, unreadable, err := DecryptDays(node.Profile(), closedDays)
	if err == nil && len(unreadable) > 0 {
		err = problem.Errorf("profile: none of your sealing_keys can decrypt the closed day %s; add the missing key, and always keep older keys in sealing_keys", unreadable[0].From)
	}
	return previousVersions, err
}

// dryRunStates maps states of [CloseDays] to their equivalents in [CompareDays].
var dryRunStates = map[string]string{"closed": "not closed", "corrected": "would be corrected", "sealed again": "would be sealed again"}

// CompareDays is a dry run of [CloseDays].
func CompareDays(
	ctx context.Context, node ClosedDaySource, days []figures.Day, allowCorrection bool, now time.Time,
) ([]CloseDayResult, error) {
	if len(days) == 0 {
		return []CloseDayResult{}, nil
	}
	previousVersions, err := previousDays(ctx, node, days)
	if err != nil {
		return nil, err
	}
	var results []CloseDayResult
	for _, day := range days {
		result := compareDay(&day, previousVersions, allowCorrection, now)
		result.State = cmp.Or(dryRunStates[result.State], result.State)
		results = append(results, result)
	}
	return results, nil
}

// maxDayAge is the age limit, in days, for closing a day.
const maxDayAge = 750

func validateDays(days []figures.Day, now time.Time) error {
	if len(days) == 0 {
		return problem.Errorf("file: no payments were found")
	}
	first, last := days[0].Date, days[len(days)-1].Date
	switch {
	case last >= now.Format(time.DateOnly):
		return problem.Errorf("time: %s cannot be closed, because that day is not over yet", last)
	case first < now.AddDate(0, 0, -maxDayAge).Format(time.DateOnly):
		return problem.Errorf("time: there are payments from %s, more than %d days ago; correct the time column, or remove those payments", first, maxDayAge)
	}
	return nil
}

// saltBytes is the size of the salt in a day's hash.
const saltBytes = 16

// compareDay compares day with its previous version, and sets its version number, timestamps and
// salt.
func compareDay(day *figures.Day, previousVersions []figures.Day, allowCorrection bool, now time.Time) CloseDayResult {
	result := CloseDayResult{
		Date:          day.Date,
		Version:       1,
		Payments:      day.Payments(),
		Amounts:       day.Amounts(),
		AmountsBefore: []figures.Sum{},
		State:         "closed",
	}
	day.FirstClosed = now.UnixMilli()
	if index := slices.IndexFunc(previousVersions, func(d figures.Day) bool { return d.Date == day.Date }); index >= 0 {
		previous := &previousVersions[index]
		result.AmountsBefore = previous.Amounts()
		result.Version = previous.Version
		result.Before = previous.Payments()
		day.FirstClosed = previous.FirstClosed
		day.Salt = previous.Salt
		switch isEqual := previous.Equal(day); {
		case isEqual && allowCorrection:
			result.State = "sealed again"
		case isEqual:
			result.State = "unchanged"
		case allowCorrection:
			result.Version = previous.Version + 1
			result.State = "corrected"
		case previous.Equal(day.WithoutWallets()): // only wallet names were added
			result.State, result.StoredWithoutWalletNames = "unchanged", true
		default:
			result.State = "differs"
		}
	}
	day.Version = result.Version
	day.ClosedAt = now.UnixMilli()
	if result.State == "closed" || result.State == "corrected" { // an unchanged day keeps its salt, so its hash stays the same
		day.Salt = make([]byte, saltBytes)
		_, _ = rand.Read(day.Salt) // Read never returns an error
	}
	return result
}

// maxStoreRequestBytes limits the size of one request. After a partial failure the user can simply retry,
// because days already stored count as unchanged.
const maxStoreRequestBytes = 512 << 10

func storeDays(ctx context.Context, node FigureNode, days []*apiv1.ClosedDay) error {
	for len(days) > 0 {
		n := 1
		size := len(days[0].Sealed)
		for ; n < len(days) && size+len(days[n].Sealed) <= maxStoreRequestBytes; n++ {
			size += len(days[n].Sealed)
		}
		if err := node.KeepDays(ctx, days[:n]); err != nil {
			return err
		}
		days = days[n:]
	}
	return nil
}

// readersOfFigures returns the public keys that figures are encrypted for: ours, the hub's and the
// live auditors'.
func readersOfFigures(ctx context.Context, node FigureNode) ([][]byte, error) {
	keys, _, err := node.SealingKeys(ctx)
	if err != nil {
		return nil, err
	}
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	reporter := node.Profile().Reporter
	switch {
	case keys[reporter] == nil:
		return nil, problem.Errorf("profile: your institution has no sealing key, which is needed to encrypt its figures; create one with risknet key seal")
	case keys[network.Hub] == nil:
		return nil, problem.Errorf("network: the hub has no sealing key yet, so it would be unable to read your figures; ask the hub to run risknet key seal")
	}
	readers := [][]byte{keys[reporter]}
	if reporter != network.Hub {
		readers = append(readers, keys[network.Hub])
	}
	institutions, err := node.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, institution := range institutions {
		if institution.Role == risk.RoleAuditor.String() &&
			institution.Stage == risk.StageLive.String() &&
			keys[institution.Reporter] != nil &&
			len(readers) < sealed.MaxReaders {
			readers = append(readers, keys[institution.Reporter])
		}
	}
	return readers, nil
}
