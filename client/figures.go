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
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// ClosedDaySource is the part of [Client] that fetches closed days for a monthly report. A closed day is
// an institution's final, encrypted payment statistics for one day.
type ClosedDaySource interface {
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
	Profile() *Profile
}

// FigureNode is the part of [Client] that handles payment figures. KeepDays stores closed days, and
// KeptDays fetches them.
type FigureNode interface {
	SealingNode
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	KeptDays(ctx context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error)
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
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.Unimplemented {
		return nil, problem.Errorf("endpoint: the node does not support closed days; update the node")
	}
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
	ledger, ok := node.(commitmentNode)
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

// commitmentNode is the part of [Client] that reads the hashes of closed days from the ledger.
type commitmentNode interface {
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
		return nil, errors.New("date: the content belongs to another day or version")
	}
	// The decrypted content could claim any institution, so use the sender that the node recorded.
	day.Institution = closedDay.Institution
	day.ClosedAt = closedDay.ClosedAtMs
	return day, day.Validate()
}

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
	if err := validateWalletNames(ctx, node, days); err != nil {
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

// validateWalletNames rejects wallet names until the network's protocol guarantees that every
// reader supports them.
func validateWalletNames(ctx context.Context, node FigureNode, days []figures.Day) error {
	index := slices.IndexFunc(days, func(d figures.Day) bool { return d.HasWallets() })
	if index < 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err == nil && network.Protocol < risk.FirstProtocolWithWalletNames {
		err = problem.Errorf("%s: wallet names need protocol %d, but the network uses %d; omit the names, or ask the hub to raise the protocol",
			days[index].Date, risk.FirstProtocolWithWalletNames, network.Protocol)
	}
	return err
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

// BuildMonthReport builds the report for a month from the node's closed days.
func BuildMonthReport(ctx context.Context, node ClosedDaySource, month string, now time.Time) (*figures.Month, error) {
	_, to, err := figures.Span(month)
	if err != nil {
		return nil, err
	}
	if thisMonth := now.Format("2006-01"); month > thisMonth {
		return nil, problem.Errorf("month: %s has not begun; specify %s or an earlier month", month, thisMonth)
	}
	closedDays, err := closedDaysUntil(ctx, node, to)
	if err != nil {
		return nil, err
	}
	days, unreadable, err := DecryptDays(node.Profile(), closedDays)
	if err != nil {
		return nil, err
	}
	earlierTotals, isUnreadable, err := readEarlierTotals(ctx, node)
	if err != nil {
		return nil, err
	}
	report, err := figures.ReportSinceLaunch(month, earlierTotals, days, unreadable, now)
	if err != nil {
		return nil, err
	}
	report.Launch.EarlierUnreadable = isUnreadable
	if err := addInstitutionsWithoutDays(ctx, node, report, now); err != nil {
		return nil, err
	}
	return report, markUncommitted(ctx, node, report, to, days)
}

// ExplainEmptyMonth returns an error that explains why a month has no figures, or nil if it has some.
func ExplainEmptyMonth(report *figures.Month) error {
	switch {
	case report.Closed > 0:
		return nil
	case report.IsUnreadable():
		return problem.Errorf("month: %s has closed days, but your keys cannot decrypt any of them; add older keys to the profile (sealing_keys), or %s", report.Name,
			problem.Remedy("ask the institutions to seal the days again with risknet report close --correct",
				"ask the institutions to send the days again"))
	}
	return problem.Errorf("month: no day of %s is closed; see risknet report close", report.Name)
}

// addInstitutionsWithoutDays adds the institutions that run nodes but closed no days. It applies
// only to the hub's report.
func addInstitutionsWithoutDays(ctx context.Context, node ClosedDaySource, report *figures.Month, now time.Time) error {
	ledger, ok := node.(commitmentNode)
	if profile := node.Profile(); !ok || profile.Role() != identity.RoleHub || report.Closed == 0 {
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
	report.AddMissingInstitutions(others, now)
	return nil
}

// markUncommitted flags each day of the month that has no matching hash in the ledger.
func markUncommitted(
	ctx context.Context, node ClosedDaySource, report *figures.Month, last string, days []figures.Day,
) error {
	ledger, ok := node.(commitmentNode)
	if !ok {
		return nil
	}
	network, err := ledger.Network(ctx)
	if err != nil || network.Protocol < risk.KindCloseDays.Protocol() {
		return err
	}
	committed, err := ledger.DayCommitments(ctx, report.Name+"-01", last)
	if err != nil {
		return err
	}
	for i := range days {
		if d := &days[i]; strings.HasPrefix(d.Date, report.Name) && !committed[risk.CommitDay(d.CommitmentText())] {
			report.AddLedgerMismatch(d)
		}
	}
	return nil
}

// AddMembersWithoutFigures completes an auditor's monthly report with the institutions that run nodes
// but submitted no daily figures. It does nothing unless the profile is an auditor's.
//
// The hub (the network operator) submits no figures and is left out. Each element of openings
// reveals the name behind one reporter ID. They are used to find the hub's name.
func AddMembersWithoutFigures(ctx context.Context, node interface {
	Profile() *Profile
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}, report *figures.Month, openings []NamedCommitmentOpening, now time.Time) error {
	// A day counts as closed once its figures have been submitted.
	if node.Profile().Role() != identity.RoleAuditor || report.Closed == 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err != nil {
		return err
	}
	hubIndex := slices.IndexFunc(openings, func(o NamedCommitmentOpening) bool {
		return o.Reporter.String() == network.Hub
	})
	if hubIndex < 0 {
		return nil
	}
	var members []string
	for _, n := range network.Nodes {
		if n.Institution != openings[hubIndex].Name && n.Institution != node.Profile().Institution {
			members = append(members, n.Institution)
		}
	}
	report.AddMissingInstitutions(members, now)
	return nil
}

// CountPayments returns how many payments our nodes have checked since the given time, by hour and
// advice.
func (c *Client) CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error) {
	in := &apiv1.CountPaymentsRequest{FromMs: max(0, since.UnixMilli())}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.CountPaymentsResponse, error) {
		return apiv1.NewCountsClient(conn).CountPayments(ctx, in)
	})
	if status.Code(err) == codes.Unimplemented {
		return nil, problem.Errorf("endpoint: the node is too old to count payments; upgrade it")
	}
	return out, err
}

// RiskNode is the part of [Client] that [RiskStatistics] needs.
type RiskNode interface {
	Profile() *Profile
	Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (next string, err error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (next string, err error)
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (next string, err error)
	CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
}

// countTimeout limits the time spent on each count. If it expires, the count so far is reported as
// a lower bound.
const countTimeout = 5 * time.Second

type monthCounter struct {
	stoppedByHour int64 // set if the hourly counts know more payments than the stored answers
	node          RiskNode
	reporter      string // empty means all institutions
	from, to      int64
	counts        []figures.RiskStatistic
}

// RiskStatistics returns a month's risk statistics. For a member, it counts that member's checks, listings
// and complaints. For the hub and auditors, it counts the listings and complaints of all
// institutions.
func RiskStatistics(ctx context.Context, node RiskNode, month string) ([]figures.RiskStatistic, error) {
	return riskStatistics(ctx, node, month, node.Profile().Role() == "member")
}

func riskStatistics(ctx context.Context, node RiskNode, month string, isMember bool) ([]figures.RiskStatistic, error) {
	start, err := time.ParseInLocation("2006-01", month, time.Local)
	if err != nil {
		return nil, problem.Errorf("month: expected a year and month, such as 2026-12")
	}
	counter := &monthCounter{node: node, from: start.UnixMilli(), to: start.AddDate(0, 1, 0).UnixMilli()}
	countFuncs := []func(context.Context) error{counter.countListings, counter.countComplaints}
	if isMember {
		counter.reporter = node.Profile().Reporter
		if counter.reporter == "" {
			return nil, nil // cannot filter without a reporter ID
		}
		countFuncs = append(
			[]func(context.Context) error{counter.countChecks, counter.countStopped, counter.countFrauds}, countFuncs...,
		)
	}
	for _, count := range countFuncs {
		if err := count(ctx); err != nil {
			return nil, err
		}
	}
	return counter.counts, nil
}

func (m *monthCounter) isInMonth(ms int64) bool { return ms >= m.from && ms < m.to }

// runWithCountTimeout runs count with a timeout, and reports whether it timed out.
func runWithCountTimeout(ctx context.Context, count func(context.Context) error) (timedOut bool, err error) {
	limitedCtx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	err = count(limitedCtx)
	if limitedCtx.Err() != nil && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}

func (m *monthCounter) countChecks(ctx context.Context) error {
	hits, err := m.node.CountHits(ctx, &apiv1.CountHitsRequest{
		FromMs:  m.from,
		ToMs:    min(m.to, wallclock.Now().UnixMilli()),
		Seconds: uint32(countTimeout / time.Second),
	})
	if err != nil {
		return err
	}
	// The total includes the answers that were not stored (LeftOut). It is only a lower bound
	// (Least) if the scan stopped early (Cut) or some data was missing.
	coverage := hits.GetReach()
	n := int64(coverage.GetPayments().GetPayments() + coverage.GetLeftOut())
	if checked, stopped := m.sumHours(ctx); checked > n {
		n, m.stoppedByHour = checked, stopped
	}
	m.counts = append(m.counts, figures.RiskStatistic{
		What:  figures.Checked,
		Count: n,
		Least: coverage.GetCut() != "" || len(coverage.GetMissing()) > 0,
	})
	return nil
}

// sumHours adds up the hourly counts, which outlast the stored answers. It returns zeros for a node without them.
func (m *monthCounter) sumHours(ctx context.Context) (checked, stopped int64) {
	node, hasCounts := m.node.(interface {
		CountPayments(context.Context, time.Time) (*apiv1.CountPaymentsResponse, error)
	})
	if !hasCounts {
		return 0, 0
	}
	counts, _ := node.CountPayments(ctx, time.UnixMilli(m.from))
	for _, hour := range counts.GetHours() {
		if hour.AtMs < m.to {
			checked += int64(hour.Payments())
			stopped += int64(hour.Stopped() - hour.StepUp)
		}
	}
	return checked, stopped
}

func (m *monthCounter) countStopped(ctx context.Context) error {
	if m.stoppedByHour > 0 {
		m.counts = append(m.counts, figures.RiskStatistic{What: figures.Stopped, Count: m.stoppedByHour})
		return nil
	}
	return m.countDecisions(ctx, figures.Stopped, &apiv1.ListDecisionsRequest{Advice: risk.Limit.String()})
}

func (m *monthCounter) countFrauds(ctx context.Context) error {
	return m.countDecisions(ctx, figures.Frauds, &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud"})
}

// countDecisions counts the distinct payments among the matching decisions.
func (m *monthCounter) countDecisions(ctx context.Context, label string, filter *apiv1.ListDecisionsRequest) error {
	// Different payments may share a transaction ID.
	payments := map[string][]*apiv1.Decision{} // keyed by transaction ID
	var count int64
	var isIncomplete bool
	filter.FromMs, filter.ToMs = m.from, m.to
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				id := d.Payment.GetTransactionId()
				if id == "" || token.IsMissingNumber(id) {
					id = "decision " + d.Id
				}
				if !slices.ContainsFunc(payments[id], func(other *apiv1.Decision) bool { return !d.IsDifferentPayment(other) }) {
					payments[id] = append(payments[id], &apiv1.Decision{Subjects: d.Subjects})
					count++
				}
			}
			isIncomplete = isIncomplete || len(page.Unreachable) > 0 || page.KeptFromMs > m.from
			return nil
		})
		return err
	})
	m.counts = append(m.counts, figures.RiskStatistic{What: label, Count: count, Least: timedOut || isIncomplete})
	return err
}

func (m *monthCounter) countListings(ctx context.Context) error {
	var listed, ended, undone int64
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Find(ctx, &apiv1.FindListingsRequest{
			Reporter:       m.reporter,
			ChangedSinceMs: m.from,
			Ended:          true,
		}, func(page *apiv1.FindListingsResponse) error {
			for _, l := range page.Listings {
				if m.isInMonth(l.ReportedAtMs) {
					listed++
				}
				switch {
				case l.EndedAtMs == 0 || !m.isInMonth(l.EndedAtMs):
				case l.State == risk.Undone.String():
					undone++
				default:
					ended++
				}
			}
			return nil
		})
		return err
	})
	m.counts = append(m.counts,
		figures.RiskStatistic{What: figures.Listed, Count: listed, Least: timedOut},
		figures.RiskStatistic{What: figures.Lifted, Count: ended, Least: timedOut},
	)
	if undone > 0 {
		m.counts = append(m.counts, figures.RiskStatistic{What: figures.Undone, Count: undone, Least: timedOut})
	}
	return err
}

// countComplaints counts the complaints opened in the month, and how many of them the reporter
// answered on time. A request for documents counts as an answer.
func (m *monthCounter) countComplaints(ctx context.Context) error {
	states := []string{}
	for s := risk.Open; s <= risk.Void; s++ {
		states = append(states, s.String())
	}
	var opened, answered int64
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Complaints(ctx, &apiv1.ListComplaintsRequest{
			Reporter: m.reporter,
			States:   states,
		}, func(page *apiv1.ListComplaintsResponse) error {
			holidays := &risk.Holidays{}
			for _, p := range page.Closed { // periods in which offices are closed
				holidays.Periods = append(holidays.Periods, risk.Holiday{From: p.FromMs, To: p.ToMs})
			}
			for _, c := range page.Complaints {
				if len(c.Steps) == 0 || !m.isInMonth(c.Steps[0].AtMs) {
					continue
				}
				opened++
				due := holidays.AddDays(c.Steps[0].AtMs, risk.AnswerDays)
				if slices.ContainsFunc(c.Steps[1:], func(s *apiv1.ComplaintStep) bool { return isAnswer(s.Act) && s.AtMs < due }) {
					answered++
				}
			}
			return nil
		})
		return err
	})
	m.counts = append(m.counts,
		figures.RiskStatistic{What: figures.Complained, Count: opened, Least: timedOut},
		figures.RiskStatistic{What: figures.AnsweredInTime, Count: answered, Least: timedOut},
	)
	return err
}

func isAnswer(act string) bool {
	return slices.Contains([]string{risk.Concede.String(), risk.ConfirmListing.String(), risk.AskPapers.String()}, act)
}
