package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/risk"
)

// MonthNode returns the closed days of institutions. An institution closes a day when it reports
// the figures of its payments on that day. [Client] implements MonthNode.
type MonthNode interface {
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
	Profile() *Profile
}

// FigureNode returns and stores closed days. [Client] implements FigureNode.
type FigureNode interface {
	SealingNode
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
	KeepDays(ctx context.Context, days []*apiv1.ClosedDay) error
}

// KeptDays returns the newest version of each closed day that the node has, still encrypted. If
// ownOnly is set, it leaves out the days of other institutions, which only the hub and auditors can
// read.
func (c *Client) KeptDays(ctx context.Context, from, to string, ownOnly bool) (days []*apiv1.ClosedDay, err error) {
	in := &apiv1.ListDaysRequest{From: from, To: to, Own: ownOnly}
	for {
		out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListDaysResponse, error) {
			return apiv1.NewFiguresClient(conn).ListDays(ctx, in)
		})
		if call, ok := errors.AsType[*CallError](err); ok && call.Status.Code() == codes.Unimplemented {
			return nil, errors.New("endpoint: the node does not keep closed days; update it")
		}
		if err != nil {
			return nil, err
		}
		if days = append(days, out.Days...); out.Next == "" {
			return days, nil
		}
		in.After = out.Next
	}
}

// KeepDays stores closed days on the institution's node, which passes them to the hub.
func (c *Client) KeepDays(ctx context.Context, days []*apiv1.ClosedDay) error {
	_, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.KeepDaysResponse, error) {
		return apiv1.NewFiguresClient(conn).KeepDays(ctx, &apiv1.KeepDaysRequest{Days: days})
	})
	return err
}

// Days decrypts closed days, and returns all days that are valid and readable. The result unread
// has a remark for each other day. Such a day is invalid, or was encrypted for other readers, for
// example before an auditor joined.
func Days(profile *Profile, closedDays []*apiv1.ClosedDay) (days []figures.Day, unread []figures.Remark, err error) {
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
			unread = append(unread, figures.Remark{Institution: day.Institution, From: day.Date, To: day.Date})
			continue
		}
		days = append(days, *decrypted)
	}
	return days, unread, nil
}

// CommitDays records in the ledger the hashes of the institution's closed days in a time span,
// except hashes that the ledger already has. It returns the number of new hashes. The network must
// have protocol 7.
func CommitDays(ctx context.Context, node FigureNode, to Sender, from, until string) (int, error) {
	ledger, ok := node.(committedNode)
	if !ok {
		return 0, nil
	}
	committed, err := ledger.DayCommitments(ctx, from, until)
	if err != nil {
		return 0, err
	}
	closedDays, err := node.KeptDays(ctx, from, until, true)
	if err != nil {
		return 0, err
	}
	days, _, err := Days(node.Profile(), closedDays)
	if err != nil {
		return 0, err
	}
	p := &risk.CloseDays{}
	for i := range days {
		if hash := risk.CommitDay(days[i].Commits()); !committed[hash] && len(days[i].Salt) > 0 {
			p.Days = append(p.Days, risk.DayCommitment{Day: risk.DayNumber(days[i].Date), Version: uint16(days[i].Version), Hash: hash})
		}
	}
	for part := range slices.Chunk(p.Days, risk.MaxDaysAtOnce) {
		if _, err := to.Do(ctx, &risk.CloseDays{Days: part}, nil, nil); err != nil {
			return 0, err
		}
	}
	return len(p.Days), nil
}

// committedNode returns the hashes of closed days in the ledger. [Client] implements committedNode.
type committedNode interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error)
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
		return nil, errors.New("date: the content is of another day or version")
	}
	// The encrypted text could name any institution. The node knows which institution has really
	// sent the day.
	day.Institution, day.ClosedAt = closedDay.Institution, closedDay.ClosedAtMs
	return day, day.Valid()
}

// Closing is the result of closing one day.
type Closing struct {
	Date     string `json:"date"`
	Version  int    `json:"version"`
	Payments int64  `json:"payments"`
	Before   int64  `json:"payments_before"` // payments in the previous version; zero if there is none
	State    string `json:"state"`           // closed, corrected, unchanged, sealed again or differs
	// Amounts are the sums of the day by currency. AmountsBefore are the sums of the previous version.
	Amounts       []figures.Sum `json:"amounts"`
	AmountsBefore []figures.Sum `json:"amounts_before"`
	// LacksWalletNames means that the day is unchanged, but was closed without the names of wallets
	// that the new figures have. A correction adds them.
	LacksWalletNames bool `json:"lacks_wallet_names,omitempty"`
}

// CloseDays closes days of the own institution.
//
// A day that was closed before with other figures needs a correction. If correct is not set, CloseDays then closes
// none of the days, and returns the state "differs" for this day. If correct is set, CloseDays also encrypts
// unchanged days again, for the institutions that are allowed to read them now.
//
// Names of wallets must come from a [WalletNamer].
func CloseDays(ctx context.Context, node FigureNode, days []figures.Day, correct bool, now time.Time) ([]Closing, error) {
	if err := validateDays(days, now); err != nil {
		return nil, err
	}
	if err := validateWalletNames(ctx, node, days); err != nil {
		return nil, err
	}
	readers, err := readersOfFigures(ctx, node)
	if err != nil {
		return nil, err
	}
	before, err := previousDays(ctx, node, days)
	if err != nil {
		return nil, err
	}
	var (
		out          []Closing
		closed       []*apiv1.ClosedDay
		hasDifferent bool
	)
	for i := range days {
		result := compareDay(&days[i], before, correct, now)
		hasDifferent = hasDifferent || result.State == "differs"
		if out = append(out, result); result.State == "unchanged" || hasDifferent {
			continue
		}
		if err := days[i].Valid(); err != nil {
			return nil, fmt.Errorf("%s: %w", result.Date, err)
		}
		text, err := json.Marshal(&days[i])
		if err != nil {
			return nil, err
		}
		encrypted, err := sealed.SealLetter(text, readers...)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", result.Date, err)
		}
		closed = append(closed, &apiv1.ClosedDay{Date: result.Date, Version: uint32(result.Version), ClosedAtMs: now.UnixMilli(), Sealed: encrypted, Again: result.State == "sealed again"})
	}
	if hasDifferent {
		return out, nil
	}
	return out, storeDays(ctx, node, closed)
}

// previousDays returns the institution's closed days from the first to the last of the given days.
func previousDays(ctx context.Context, node MonthNode, days []figures.Day) ([]figures.Day, error) {
	closedDays, err := node.KeptDays(ctx, days[0].Date, days[len(days)-1].Date, true)
	if err != nil {
		return nil, err
	}
	before, unread, err := Days(node.Profile(), closedDays)
	if err == nil && len(unread) > 0 {
		err = fmt.Errorf("profile: sealing_keys lacks the key for your closed day %s; add that key, and keep older keys there", unread[0].From)
	}
	return before, err
}

// dryRunStates maps the states that [CloseDays] returns to the states that [CompareDays] returns,
// because CompareDays closes nothing.
var dryRunStates = map[string]string{"closed": "not closed", "corrected": "would be corrected", "sealed again": "would be sealed again"}

// CompareDays returns the results that [CloseDays] would have for some days, and closes nothing.
func CompareDays(ctx context.Context, node MonthNode, days []figures.Day, correct bool, now time.Time) ([]Closing, error) {
	if len(days) == 0 {
		return []Closing{}, nil
	}
	before, err := previousDays(ctx, node, days)
	if err != nil {
		return nil, err
	}
	var out []Closing
	for _, day := range days {
		result := compareDay(&day, before, correct, now)
		result.State = cmp.Or(dryRunStates[result.State], result.State)
		out = append(out, result)
	}
	return out, nil
}

// maxDayAge is the largest age of a day that can be closed, in days.
const maxDayAge = 750

func validateDays(days []figures.Day, now time.Time) error {
	if len(days) == 0 {
		return errors.New("file: has no payments")
	}
	first, last := days[0].Date, days[len(days)-1].Date
	switch {
	case last >= now.Format(time.DateOnly):
		return fmt.Errorf("time: %s is to be closed, and that day is not over; close it afterwards", last)
	case first < now.AddDate(0, 0, -maxDayAge).Format(time.DateOnly):
		return fmt.Errorf("time: there are payments of %s, more than %d days ago; correct the column, or leave them out", first, maxDayAge)
	}
	return nil
}

// validateWalletNames refuses days with names of wallets while older programs may have to read them.
func validateWalletNames(ctx context.Context, node FigureNode, days []figures.Day) error {
	at := slices.IndexFunc(days, func(d figures.Day) bool { return d.HasWallets() })
	if at < 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err == nil && network.Protocol < risk.FirstProtocolWithWalletNames {
		err = fmt.Errorf("%s: names of wallets need protocol %d, and the network has %d; leave them out, or ask the hub to raise the protocol",
			days[at].Date, risk.FirstProtocolWithWalletNames, network.Protocol)
	}
	return err
}

// saltBytes is the size of the random part in the hash of a day.
const saltBytes = 16

// compareDay compares a day with its previous version, and sets the number, times and salt of the new version.
func compareDay(day *figures.Day, before []figures.Day, correct bool, now time.Time) Closing {
	result := Closing{Date: day.Date, Version: 1, Payments: day.Payments(), Amounts: day.Amounts(), AmountsBefore: []figures.Sum{}, State: "closed"}
	day.FirstClosed = now.UnixMilli()
	if at := slices.IndexFunc(before, func(d figures.Day) bool { return d.Date == day.Date }); at >= 0 {
		previous := &before[at]
		result.AmountsBefore = previous.Amounts()
		result.Version, result.Before, day.FirstClosed, day.Salt = previous.Version, previous.Payments(), previous.FirstClosed, previous.Salt
		switch isEqual := previous.Equal(day); {
		case isEqual && correct:
			result.State = "sealed again"
		case isEqual:
			result.State = "unchanged"
		case correct:
			result.Version, result.State = previous.Version+1, "corrected"
		case previous.Equal(day.WithoutWallets()): // the day keeps its hash, although wallets have names now
			result.State, result.LacksWalletNames = "unchanged", true
		default:
			result.State = "differs"
		}
	}
	day.Version, day.ClosedAt = result.Version, now.UnixMilli()
	if result.State == "closed" || result.State == "corrected" { // an unchanged day keeps its salt and so its hash
		day.Salt = make([]byte, saltBytes)
		_, _ = rand.Read(day.Salt) // Read never returns an error
	}
	return result
}

// maxStoredBytes is the largest size of the days in one message. If the node fails between two
// messages, the user closes the file again, and the days that the node already has count as
// unchanged.
const maxStoredBytes = 512 << 10

func storeDays(ctx context.Context, node FigureNode, days []*apiv1.ClosedDay) error {
	for len(days) > 0 {
		n, size := 1, len(days[0].Sealed)
		for ; n < len(days) && size+len(days[n].Sealed) <= maxStoredBytes; n++ {
			size += len(days[n].Sealed)
		}
		if err := node.KeepDays(ctx, days[:n]); err != nil {
			return err
		}
		days = days[n:]
	}
	return nil
}

// readersOfFigures returns the sealing keys of the institutions that are allowed to read the figures: the own
// institution, the hub and live auditors.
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
		return nil, errors.New("profile: your institution has no sealing key, and figures are sealed for it; make one with risknet key seal")
	case keys[network.Hub] == nil:
		return nil, errors.New("network: the hub has no sealing key yet, so it could not read your figures; ask it to run risknet key seal")
	}
	readers := [][]byte{keys[reporter]}
	if reporter != network.Hub {
		readers = append(readers, keys[network.Hub])
	}
	list, err := node.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, institution := range list {
		if institution.Role == risk.RoleAuditor.String() && institution.Stage == risk.StageLive.String() && keys[institution.Reporter] != nil && len(readers) < sealed.MaxReaders {
			readers = append(readers, keys[institution.Reporter])
		}
	}
	return readers, nil
}

// MonthOf returns the report of a month from the closed days that the node has.
func MonthOf(ctx context.Context, node MonthNode, month string, now time.Time) (*figures.Month, error) {
	_, to, err := figures.Span(month)
	if err != nil {
		return nil, err
	}
	if thisMonth := now.Format("2006-01"); month > thisMonth {
		return nil, fmt.Errorf("month: %s has not begun; name %s or one before", month, thisMonth)
	}
	closedDays, err := closedDaysUntil(ctx, node, to)
	if err != nil {
		return nil, err
	}
	days, unread, err := Days(node.Profile(), closedDays)
	if err != nil {
		return nil, err
	}
	earlier, isUnread, err := readEarlierTotals(ctx, node)
	if err != nil {
		return nil, err
	}
	m, err := figures.ReportSinceLaunch(month, earlier, days, unread, now)
	if err != nil {
		return nil, err
	}
	m.Launch.EarlierUnread = isUnread
	if err := addInstitutionsWithoutDays(ctx, node, m, now); err != nil {
		return nil, err
	}
	return m, markUncommitted(ctx, node, m, to, days)
}

// NothingClosed returns an error with the reason why a month has no figures, or nil if it has
// figures.
func NothingClosed(m *figures.Month) error {
	switch {
	case m.Closed > 0:
		return nil
	case m.Sealed():
		return fmt.Errorf("month: days of %s are closed, but your keys cannot decrypt any of them; add older keys to the profile (sealing_keys), or ask the institutions to seal the days again with risknet report close --correct", m.Name)
	}
	return fmt.Errorf("month: no day of %s is closed; see risknet report close", m.Name)
}

// addInstitutionsWithoutDays adds to the hub's report the institutions that have nodes and have
// closed no day.
func addInstitutionsWithoutDays(ctx context.Context, node MonthNode, m *figures.Month, now time.Time) error {
	ledger, ok := node.(committedNode)
	if profile := node.Profile(); !ok || profile.Role() != identity.RoleHub || m.Closed == 0 {
		return nil
	}
	network, err := ledger.Network(ctx)
	if err != nil {
		return err
	}
	var others []string
	for _, n := range network.Nodes {
		if n.Institution != node.Profile().Institution {
			others = append(others, n.Institution)
		}
	}
	m.Expect(others, now)
	return nil
}

// markUncommitted marks the days of a month whose hash is not in the ledger.
func markUncommitted(ctx context.Context, node MonthNode, m *figures.Month, last string, days []figures.Day) error {
	ledger, ok := node.(committedNode)
	if !ok {
		return nil
	}
	network, err := ledger.Network(ctx)
	if err != nil || network.Protocol < risk.KindCloseDays.Protocol() {
		return err
	}
	committed, err := ledger.DayCommitments(ctx, m.Name+"-01", last)
	if err != nil {
		return err
	}
	for i := range days {
		if d := &days[i]; strings.HasPrefix(d.Date, m.Name) && !committed[risk.CommitDay(d.Commits())] {
			m.Differs(d)
		}
	}
	return nil
}
