package days

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// Institutions report their payment figures daily, which is called closing a day. The payments
// before the first closed day are summed up in [figures.EarlierTotals]. The hub (the network
// operator) enters these totals once. Nodes store them as a closed day with the special date
// [risk.EarlierTotalsDate]. Only the hub can commit a hash for that date to the ledger, and readers
// accept only totals that match the hash.

// EarlierTotalsNode is the part of [client.Client] that stores closed days and looks up their hashes in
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
func PlanEarlierTotals(
	ctx context.Context, node EarlierTotalsNode, totals figures.EarlierTotals, allowCorrection bool, now time.Time,
) (*EarlierTotalsChange, error) {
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
	keys, err := node.Profile().LoadSealingKeys()
	if err != nil {
		return nil, err
	}
	c := &EarlierTotalsChange{Totals: &totals, node: node, recipientKeys: recipientKeys}
	lastVersion := len(committed) // fallback, in case the node has lost the stored totals
	if len(stored) > 0 {
		lastVersion = int(stored[0].Version)
		c.Before = decryptEarlierTotals(stored[0], keys)
	}
	isEqual := c.Before != nil && c.Before.Equal(&totals)
	switch {
	case isEqual && committed[risk.CommitDay(c.Before.CommitmentText())]:
		c.Totals = c.Before
		c.isCommitted = true
		c.State = "unchanged"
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
	totals.Version = lastVersion + 1
	totals.Salt = make([]byte, saltBytes)
	_, _ = rand.Read(totals.Salt) // Read never returns an error
	return c, nil
}

func validateEarlierTotals(
	ctx context.Context, node EarlierTotalsNode, totals *figures.EarlierTotals, now time.Time,
) error {
	network, err := node.Network(ctx)
	switch {
	case err != nil:
		return err
	case node.Profile().Reporter != network.Hub:
		return problem.Errorf("profile: only the hub can enter earlier totals; use the hub's profile")
	case len(totals.Figures) == 0:
		return problem.Errorf("file: no payments were found; add a row for each rail and channel")
	}
	if err := client.RequireWritable(network.Protocol); err != nil {
		return err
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
func (c *EarlierTotalsChange) Send(ctx context.Context, sender client.Sender, now time.Time) error {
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
	day := &apiv1.ClosedDay{
		Date:       risk.EarlierTotalsDate,
		Version:    uint32(c.Totals.Version),
		ClosedAtMs: now.UnixMilli(),
		Sealed:     encrypted,
		Again:      c.Totals == c.Before,
	}
	if err := c.node.KeepDays(ctx, []*apiv1.ClosedDay{day}); err != nil || c.isCommitted { // KeepDays stores the day
		return err
	}
	commitment := risk.DayCommitment{
		Day:     risk.EarlierTotalsDay,
		Version: uint16(c.Totals.Version),
		Hash:    risk.CommitDay(c.Totals.CommitmentText()),
	}
	if _, err := sender.Do(ctx, &risk.CloseDays{Days: []risk.DayCommitment{commitment}}, nil, nil); err != nil {
		return problem.Errorf("the totals do not count yet, because their hash is not in the ledger: %w; run the command again", err)
	}
	return nil
}

// decryptEarlierTotals returns nil if the totals are invalid, or were encrypted for other readers.
func decryptEarlierTotals(stored *apiv1.ClosedDay, keys [][]byte) *figures.EarlierTotals {
	text, err := sealed.Open(stored.Sealed, keys...)
	totals := &figures.EarlierTotals{}
	if err != nil ||
		json.Unmarshal(text, totals) != nil ||
		totals.Version != int(stored.Version) ||
		totals.Validate() != nil {
		return nil
	}
	return totals
}

// readEarlierTotals returns the earlier totals if the caller is the hub or an auditor. Members may
// not see them, because they cover all institutions. isUnreadable is true if the ledger has a hash
// but no matching totals can be decrypted.
func readEarlierTotals(
	ctx context.Context, node ClosedDaySource,
) (totals *figures.EarlierTotals, isUnreadable bool, err error) {
	if role := node.Profile().Role(); role != identity.RoleHub && role != identity.RoleAuditor {
		return nil, false, nil
	}
	committed, err := node.DayCommitments(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate)
	if err != nil || len(committed) == 0 {
		return nil, false, err
	}
	stored, err := node.KeptDays(ctx, risk.EarlierTotalsDate, risk.EarlierTotalsDate, false)
	if err != nil {
		return nil, false, err
	}
	keys, err := node.Profile().LoadSealingKeys()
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
		to := min(from.AddDate(0, 0, maxDaysPerRequest-1).Format(time.DateOnly), until)
		batch, err := node.KeptDays(ctx, from.Format(time.DateOnly), to, false)
		if err != nil {
			return nil, err
		}
		days = append(days, batch...)
	}
	return days, nil
}

// earlierTotalsTable lists the columns of an earlier-totals file. Such a file covers the payments
// made before daily reporting began; see [figures.EarlierTotals].
var earlierTotalsTable = []listfile.Field{
	{Name: "count", Titles: "笔数 累计笔数 交易笔数 累计交易笔数 payments", Required: true},
	{Name: "amount", Titles: "累计金额 累计交易金额", Required: true, Alternative: "amount_decimal"},
	{Name: "amount_decimal"}, {Name: "currency"},
	railField, {Name: "channel"}, {Name: "scene"}, {Name: "country"}, {Name: "payer_country"}, walletNameField,
}

// EarlierTotalsRowOptions returns the options for reading a file with earlier totals.
func EarlierTotalsRowOptions(o client.RowOptions) client.RowOptions {
	return o.WithFields(earlierTotalsTable)
}

// countMultiplierPattern matches a multiplier such as "thousands" or 万 in the count column's title.
var countMultiplierPattern = regexp.MustCompile(`(?i)[百千万亿萬億]|thousand|million|billion|000|\b(k|m|mn|bn)\b`)

// ReadTotals reads a file of payment counts and amounts, and merges rows of the same category. It
// uses the defaults and the Reject callback of s, but leaves the daily figures of s unchanged.
func (s *SettlementReader) ReadTotals(rows *client.RowReader) ([]figures.Figure, error) {
	for _, c := range rows.Columns {
		if c.Field == "count" && countMultiplierPattern.MatchString(c.Name) {
			return nil, problem.Errorf("column: %q uses a unit such as thousands; write each count in full, and remove the unit from the column title", c.Name)
		}
	}
	unit, err := s.Amounts.For(rows)
	if err != nil {
		return nil, err
	}
	rows.SetDefaultUnit(string(unit))
	var totals []figures.Figure
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return figures.Merge(totals), nil
		}
		if err != nil {
			return nil, problem.Errorf("line %d: %w", rows.LineOf(client.Row{}), err)
		}
		if IsTotal(strings.TrimLeft(row.Text, ",;|\t")) || slices.ContainsFunc(row.Cells, IsTotal) { // a subtotal row
			continue
		}
		s.Read++
		if figure, err := s.readTotal(rows.Columns, &row, unit); err != nil {
			s.Reject(row.Line, err)
		} else if isUnlabelledSum(rows.Columns, &row, figure, totals) {
			s.Reject(row.Line, problem.Errorf("count: this row looks like a total, because it has no rail or channel and equals the sum of the rows above; start the row with the word total, or remove it"))
		} else if figure.Count > 0 {
			totals = append(totals, figure)
		}
	}
}

// isUnlabelledSum reports whether a row looks like a subtotal: it has no category, and its count is
// the sum of the rows just above it.
func isUnlabelledSum(columns []client.Column, row *client.Row, figure figures.Figure, previous []figures.Figure) bool {
	for i, c := range columns {
		if row.Cells[i] != "" && c.Field != "count" && c.Field != "currency" && !strings.HasPrefix(c.Field, "amount") {
			return false
		}
	}
	sum := int64(0)
	for _, f := range slices.Backward(previous) {
		sum += f.Count
		if sum == figure.Count {
			return true
		}
	}
	return false
}

func (s *SettlementReader) readTotal(columns []client.Column, row *client.Row, unit client.AmountUnit) (figure figures.Figure, err error) {
	if row.Fault != "" {
		return figure, row.Err()
	}
	q := client.Question{Amounts: unit, Payment: &apiv1.Payment{}}
	var amountText string
	figure.Rail = s.Rail
	figure.Wallet = walletBrand(columns, row)
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case c.Field == "count":
			figure.Count, err = parseCount(text)
		case text == "" || c.Field == walletNameField.Name:
		case c.Field == "rail" || c.Field == "channel" || c.Field == "scene":
			err = setCategory(&figure.Dimensions, c.Field, text) // Words holds the row's categories
		default:
			if strings.HasPrefix(c.Field, "amount") {
				amountText = text
			}
			err = q.Set(c.Field, text)
		}
		if err != nil {
			return figure, err
		}
	}
	if amountText == "" {
		return figure, problem.Errorf("amount: required; enter the total amount of the payments in this row")
	}
	if err := s.setAmount(&q); err != nil {
		return figure, err
	}
	if err := client.ValidateCurrencySymbol(amountText, q.Payment.Currency); err != nil {
		return figure, err
	}
	figure.Amount, figure.Currency = q.Payment.Amount, q.Payment.Currency
	if figure.Count == 0 && figure.Amount > 0 {
		return figure, problem.Errorf("count: the count is 0, but the amount is not; correct one of them")
	}
	isSceneStated := figure.Scene != "" || q.Payment.PayerCountry != ""
	if err := figure.Fill(q.Payment.PayerCountry, q.Payment.Country); err != nil {
		return figure, err
	}
	s.defaults.recordWallet(columns, row, &figure, isSceneStated)
	return figure, nil
}

// parseCount reads a number of payments, such as 1,250,000.
func parseCount(text string) (int64, error) {
	whole, decimals, isNumber := listfile.SplitAmount(strings.TrimSpace(norm.NFKC.String(text)))
	count, err := strconv.ParseInt(whole, 10, 64)
	if !isNumber || strings.Trim(decimals, "0") != "" || err != nil {
		return 0, problem.Errorf("count: %q is not a valid number of payments; write a whole number in full, such as 1250000", text)
	}
	return count, nil
}
