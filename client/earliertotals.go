package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Institutions report their payment figures daily, which is called closing a day. The payments
// before the first closed day are summed up in [figures.EarlierTotals]. The hub (the network
// operator) enters these totals once. Nodes store them as a closed day with the special date
// [risk.EarlierTotalsDate]. Only the hub can commit a hash for that date to the ledger, and readers
// accept only totals that match the hash.

// EarlierTotalsNode is the part of [Client] that stores closed days and looks up their hashes in
// the ledger.
type EarlierTotalsNode interface {
	FigureNode
	DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error)
}

// EarlierTotalsChange is a planned update of the earlier totals. [PlanEarlierTotals] creates it,
// and [EarlierTotalsChange.Send] applies it.
type EarlierTotalsChange struct {
	// State is "entered", "corrected", "unchanged", "sealed again" (re-encrypted) or "differs".
	State string
	// Totals are the new totals. Before is the previous version, or nil if it is missing or
	// unreadable.
	Totals, Before *figures.EarlierTotals

	node          EarlierTotalsNode
	recipientKeys [][]byte
	isCommitted   bool // the ledger has the hash of Totals
}

// PlanEarlierTotals compares totals with the stored version. If they differ, the state is "differs",
// or "corrected" if allowCorrection is set. allowCorrection also causes unchanged totals to be
// re-encrypted.
func PlanEarlierTotals(ctx context.Context, node EarlierTotalsNode, totals figures.EarlierTotals, allowCorrection bool, now time.Time) (*EarlierTotalsChange, error) {
	if err := validateEarlierTotals(ctx, node, &totals, now); err != nil {
		return nil, err
	}
	recipientKeys, err := readersOfFigures(ctx, node)
	if err != nil {
		return nil, err
	}
	committed, err := node.DayCommitments(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate)
	if err != nil {
		return nil, err
	}
	stored, err := node.KeptDays(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate, true) // our own stored totals
	if err != nil {
		return nil, err
	}
	keys, err := node.Profile().sealingKeys()
	if err != nil {
		return nil, err
	}
	c := &EarlierTotalsChange{Totals: &totals, node: node, recipientKeys: recipientKeys}
	lastVersion := len(committed) // fallback, in case the node has lost the stored totals
	if len(stored) > 0 {
		lastVersion, c.Before = int(stored[0].Version), decryptEarlierTotals(stored[0], keys)
	}
	isEqual := c.Before != nil && c.Before.Equal(&totals)
	switch {
	case isEqual && committed[risk.CommitDay(c.Before.CommitmentText())]:
		c.Totals, c.isCommitted, c.State = c.Before, true, "unchanged"
		if allowCorrection {
			c.State = "sealed again"
		}
		return c, nil
	case isEqual && len(committed) == 0: // an earlier run ended before it sent the hash
		c.Totals, c.State = c.Before, "entered"
		return c, nil
	case lastVersion == 0:
		c.State = "entered"
	case allowCorrection:
		c.State = "corrected"
	default:
		c.State, totals.Version = "differs", lastVersion
		return c, nil
	}
	totals.Version, totals.Salt = lastVersion+1, make([]byte, saltBytes)
	_, _ = rand.Read(totals.Salt) // Read never returns an error
	return c, nil
}

func validateEarlierTotals(ctx context.Context, node EarlierTotalsNode, totals *figures.EarlierTotals, now time.Time) error {
	network, err := node.Network(ctx)
	switch {
	case err != nil:
		return err
	case node.Profile().Reporter != network.Hub:
		return problem.Errorf("profile: only the hub can enter earlier totals; use the hub's profile")
	case network.Protocol < risk.FirstProtocolWithEarlierTotals:
		return problem.Errorf("network: earlier totals need protocol %d, but the network uses %d; %s", risk.FirstProtocolWithEarlierTotals, network.Protocol,
			problem.Remedy("raise the protocol with risknet cluster protocol --raise %d", "ask the hub's operator to raise the protocol to %d", risk.FirstProtocolWithEarlierTotals))
	case len(totals.Figures) == 0:
		return problem.Errorf("file: no payments were found; add a row for each rail and channel")
	}
	if err := totals.Validate(); err != nil {
		return err
	}
	if totals.Until >= now.Format(time.DateOnly) {
		return problem.Errorf("until: %s is not over yet; specify the last day that the totals include", totals.Until)
	}
	return nil
}

// Send stores the totals and then commits their hash to the ledger. It does nothing in the states
// "unchanged" and "differs". If it fails between the two steps, the change must be sent again,
// because reports ignore totals whose hash is not in the ledger.
func (c *EarlierTotalsChange) Send(ctx context.Context, sender Sender, now time.Time) error {
	if c.State == "unchanged" || c.State == "differs" {
		return nil
	}
	text, err := json.Marshal(c.Totals)
	if err != nil {
		return err
	}
	encrypted, err := sealed.SealLongText(text, c.recipientKeys...)
	if err != nil {
		return err
	}
	// The Again field tells the node that it already has this version, and only the encryption is new.
	day := &apiv1.ClosedDay{Date: risk.EarlierTotalsDate, Version: uint32(c.Totals.Version), ClosedAtMs: now.UnixMilli(), Sealed: encrypted, Again: c.Totals == c.Before}
	if err := c.node.KeepDays(ctx, []*apiv1.ClosedDay{day}); err != nil || c.isCommitted { // KeepDays stores the day
		return err
	}
	commitment := risk.DayCommitment{Day: risk.EarlierTotalsDay, Version: uint16(c.Totals.Version), Hash: risk.CommitDay(c.Totals.CommitmentText())}
	if _, err := sender.Do(ctx, &risk.CloseDays{Days: []risk.DayCommitment{commitment}}, nil, nil); err != nil {
		return problem.Errorf("the totals do not count yet, because their hash is not in the ledger: %w; run the command again", err)
	}
	return nil
}

// decryptEarlierTotals returns nil if the totals are invalid, or were encrypted for other readers.
func decryptEarlierTotals(stored *apiv1.ClosedDay, keys [][]byte) *figures.EarlierTotals {
	text, err := sealed.Open(stored.Sealed, keys...)
	totals := &figures.EarlierTotals{}
	if err != nil || json.Unmarshal(text, totals) != nil || totals.Version != int(stored.Version) || totals.Validate() != nil {
		return nil
	}
	return totals
}

// readEarlierTotals returns the earlier totals if the caller is the hub or an auditor. Members may
// not see them, because they cover all institutions. isUnreadable is true if the ledger has a hash
// but no matching totals can be decrypted.
func readEarlierTotals(ctx context.Context, node ClosedDaySource) (totals *figures.EarlierTotals, isUnreadable bool, err error) {
	ledger, hasLedger := node.(commitmentNode)
	if role := node.Profile().Role(); !hasLedger || role != identity.RoleHub && role != identity.RoleAuditor {
		return nil, false, nil
	}
	committed, err := ledger.DayCommitments(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate)
	if err != nil || len(committed) == 0 {
		return nil, false, err
	}
	stored, err := node.KeptDays(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate, false)
	if err != nil {
		return nil, false, err
	}
	keys, err := node.Profile().sealingKeys()
	if err != nil {
		return nil, false, err
	}
	for _, day := range stored {
		if totals := decryptEarlierTotals(day, keys); totals != nil && committed[risk.CommitDay(totals.CommitmentText())] {
			return totals, false, nil
		}
	}
	return nil, true, nil
}

// maxDaysPerRequest is the longest period that a node lists in one request.
const maxDaysPerRequest = 800

// closedDaysUntil returns all closed days up to and including a date, oldest first.
func closedDaysUntil(ctx context.Context, node ClosedDaySource, until string) (days []*apiv1.ClosedDay, err error) {
	from, fromErr := time.Parse(time.DateOnly, risk.EarlierTotalsDate)
	lastDay, err := time.Parse(time.DateOnly, until)
	if err := errors.Join(fromErr, err); err != nil {
		return nil, err
	}
	for from = from.AddDate(0, 0, 1); !from.After(lastDay); from = from.AddDate(0, 0, maxDaysPerRequest) {
		batch, err := node.KeptDays(ctx, from.Format(time.DateOnly), min(from.AddDate(0, 0, maxDaysPerRequest-1).Format(time.DateOnly), until), false)
		if err != nil {
			return nil, err
		}
		days = append(days, batch...)
	}
	return days, nil
}
