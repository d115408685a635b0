package figures

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Figure is the count and total amount of the payments that share the same [Dimensions], such as
// channel, currency and scene. The scene is domestic, inbound or outbound.
type Figure struct {
	Dimensions
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"` // in minor units
}

// Day holds one institution's figures for one day. An institution "closes" a day by sending its
// figures to the hub, the network's clearing house. A correction is sent as a new version.
type Day struct {
	Date        string   `json:"date"` // such as 2026-12-03, in the institution's time zone
	Version     int      `json:"version"`
	FirstClosed int64    `json:"first_closed_at_ms"` // when version 1 was closed, in Unix milliseconds
	ClosedAt    int64    `json:"closed_at_ms"`
	Institution string   `json:"institution"`
	Salt        []byte   `json:"salt"` // random for each version; see CommitmentText
	Figures     []Figure `json:"figures"`
}

// CommitmentText returns the text that the institution hashes and publishes in the ledger when it closes
// the day. The random salt keeps others from recovering the figures by hashing guesses.
//
// There are two formats, and neither may ever change. A day without wallet names uses the original
// format, so that older releases compute the same hash. The newer format adds a header line and a
// wallet field.
func (d *Day) CommitmentText() (text []byte) {
	hasWallets := d.HasWallets()
	if hasWallets {
		text = []byte("closed day 2\n")
	}
	return appendFigures(fmt.Appendf(text, "%s\n%d\n%x\n", d.Date, d.Version, d.Salt), d.Figures, hasWallets)
}

func appendFigures(text []byte, figures []Figure, withWallets bool) []byte {
	for i := range figures {
		f := &figures[i]
		text = fmt.Appendf(text, "%q %q %q %q %q ", f.Rail, f.Channel, f.Scene, f.Country, f.Currency)
		if withWallets { // in hex, because %q depends on the version of Unicode
			text = fmt.Appendf(text, "[%x] ", f.Wallet)
		}
		text = fmt.Appendf(text, "%d %d\n", f.Count, f.Amount)
	}
	return text
}

const (
	// maxSum limits the count and the amount (in minor units) of one figure, so that a yearly total
	// fits in 64 bits.
	maxSum = 10_000_000_000_000_000
	// maxFigures is the largest number of figures in a day.
	maxFigures = 5_000
)

// Validate checks a day received from another institution. It also replaces unknown rails
// (clearing networks) and channels with "other".
func (d *Day) Validate() error {
	if _, err := time.Parse(time.DateOnly, d.Date); err != nil {
		return problem.Errorf("date: %q is not a date such as 2026-12-03", d.Date)
	}
	return validateFigures(d.Figures, maxSum)
}

// validateFigures checks that all counts and amounts are within limit, and replaces unknown rails
// and channels.
func validateFigures(figures []Figure, limit int64) error {
	if len(figures) > maxFigures {
		return problem.Errorf("figures: too many figures (%d); the limit is %d", len(figures), maxFigures)
	}
	for i := range figures {
		f := &figures[i]
		if err := f.validate(); err != nil {
			return err
		}
		if f.Count <= 0 || f.Amount < 0 || f.Count > limit || f.Amount > limit {
			return problem.Errorf("figures: a count or an amount is negative or too large")
		}
		f.replaceUnknown()
	}
	return nil
}

// Payments returns the number of payments.
func (d *Day) Payments() (n int64) {
	for i := range d.Figures {
		n = addCapped(n, d.Figures[i].Count)
	}
	return n
}

// Sum is the total amount of payments in one currency.
type Sum struct {
	Currency string `json:"currency"`
	Amount   int64  `json:"amount"` // minor units
}

// Text formats the sum in the main unit of the currency, as in 1,250.00 CNY.
func (s Sum) Text() string { return Money(s.Amount, s.Currency) + " " + s.Currency }

// Amounts returns the total amount in each currency.
func (d *Day) Amounts() []Sum {
	sums := []Sum{}
	for i := range d.Figures {
		f := &d.Figures[i]
		index, exists := slices.BinarySearchFunc(sums, f.Currency, func(s Sum, currency string) int { return cmp.Compare(s.Currency, currency) })
		if !exists {
			sums = slices.Insert(sums, index, Sum{Currency: f.Currency})
		}
		sums[index].Amount = addCapped(sums[index].Amount, f.Amount)
	}
	return sums
}

// Equal reports whether two versions of a day have the same figures.
func (d *Day) Equal(other *Day) bool { return slices.Equal(d.Figures, other.Figures) }

// addCapped adds two non-negative numbers, saturating at math.MaxInt64. This keeps one
// institution's bogus figures from overflowing a total.
func addCapped(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// Book sums payments by day. Payments with the same transaction ID, payee and payer count only
// once.
type Book struct {
	Twice    int // number of duplicates ignored
	days     map[string]map[Dimensions]*Figure
	payments map[[16]byte]countedPayment
}

// countedPayment records a payment so that its duplicates can be detected.
type countedPayment struct {
	figure  *Figure
	amount  int64
	parties Parties
}

// AddWithParties counts a payment unless it is a duplicate. A payment without a transaction ID is
// never a duplicate.
func (b *Book) AddWithParties(parties Parties, transactionID string, paidAt time.Time, dims Dimensions, amount int64) error {
	if amount < 0 {
		return problem.Errorf("amount: the amount is negative; omit refunds")
	}
	if b.days == nil {
		b.days, b.payments = map[string]map[Dimensions]*Figure{}, map[[16]byte]countedPayment{}
	}
	date := paidAt.Format(time.DateOnly)
	key, earlier, isDuplicate := b.findPayment(transactionID, parties)
	isDuplicate = isDuplicate && transactionID != ""
	if isDuplicate && earlier.amount == amount {
		dims = b.mergeWallet(&earlier, date, dims)
	}
	figure := b.days[date][dims]
	if isDuplicate {
		if earlier.figure != figure || earlier.amount != amount {
			return problem.Errorf("transaction_id: %q already appears in an earlier row with a different %s; correct one of the rows", transactionID, b.describeDifferences(earlier, date, dims, amount))
		}
		b.Twice++ // count the duplicate
		earlier.parties = Parties{cmp.Or(earlier.parties.Payee, parties.Payee), cmp.Or(earlier.parties.Payer, parties.Payer)}
		b.payments[key] = earlier
		return nil
	}
	if amount > maxSum || figure != nil && figure.Amount > maxSum-amount {
		return problem.Errorf("amount: the daily total is too large; check that the amounts are in the right unit")
	}
	if figure == nil {
		figure = b.newFigure(date, dims)
	}
	figure.Count, figure.Amount = figure.Count+1, figure.Amount+amount
	if transactionID != "" {
		b.payments[key] = countedPayment{figure, amount, parties}
	}
	return nil
}

// mergeWallet reconciles two rows for the same payment when only one of them specifies a wallet.
// The payment is then counted under that wallet. mergeWallet returns the updated dimensions of the
// new row.
func (b *Book) mergeWallet(earlier *countedPayment, date string, dims Dimensions) Dimensions {
	withoutWallet := dims
	withoutWallet.Wallet = ""
	switch {
	case dims.Wallet == "":
		dims.Wallet = earlier.figure.Wallet
	case earlier.figure == b.days[date][withoutWallet]:
		if earlier.figure.Count, earlier.figure.Amount = earlier.figure.Count-1, earlier.figure.Amount-earlier.amount; earlier.figure.Count == 0 {
			delete(b.days[date], withoutWallet)
		}
		if earlier.figure = b.days[date][dims]; earlier.figure == nil {
			earlier.figure = b.newFigure(date, dims)
		}
		earlier.figure.Count, earlier.figure.Amount = earlier.figure.Count+1, addCapped(earlier.figure.Amount, earlier.amount)
	}
	return dims
}

// describeDifferences lists the fields in which a payment differs from an earlier payment with the
// same transaction ID.
func (b *Book) describeDifferences(earlier countedPayment, date string, dims Dimensions, amount int64) i18n.Text {
	earlierDims, differences := earlier.figure.Dimensions, i18n.List{}
	if earlier.amount != amount && earlierDims.Currency == dims.Currency {
		differences = append(differences, i18n.Textf("amount (%s earlier, %s here)", Money(earlier.amount, earlierDims.Currency), Money(amount, dims.Currency)))
	}
	if b.days[date][earlierDims] != earlier.figure {
		differences = append(differences, i18n.Textf("{difference}day"))
	}
	for _, field := range []struct{ name, old, current string }{{"currency", earlierDims.Currency, dims.Currency}, {"rail", earlierDims.Rail, dims.Rail}, {"channel", earlierDims.Channel, dims.Channel},
		{"scene", earlierDims.Scene, dims.Scene}, {"country", earlierDims.Country, dims.Country}, {"wallet", earlierDims.Wallet, dims.Wallet}} {
		if field.old != field.current {
			differences = append(differences, i18n.Textf("%s (%s earlier, %s here)", field.name, valueOrNone(field.old), valueOrNone(field.current)))
		}
	}
	return i18n.Textf("%s", differences)
}

func valueOrNone(value string) i18n.Text {
	if value == "" {
		return i18n.Textf("{difference}none")
	}
	return i18n.Textf("%s", value)
}

// shortHash returns a 16-byte hash of a transaction ID. A book can hold millions of IDs, so this
// saves memory.
func shortHash(transactionID string) [16]byte {
	hash := sha256.Sum256([]byte(transactionID))
	return [16]byte(hash[:])
}

func (b *Book) newFigure(date string, dims Dimensions) *Figure {
	if b.days[date] == nil {
		b.days[date] = map[Dimensions]*Figure{}
	}
	figure := &Figure{Dimensions: dims}
	b.days[date][dims] = figure
	return figure
}

// Days returns the figures of all days, sorted.
func (b *Book) Days() (days []Day) {
	for _, date := range slices.Sorted(maps.Keys(b.days)) {
		day := Day{Date: date}
		for _, figure := range b.days[date] {
			day.Figures = append(day.Figures, *figure)
		}
		slices.SortFunc(day.Figures, func(a, b Figure) int { return a.compare(&b.Dimensions) })
		days = append(days, day)
	}
	return days
}

func (d *Dimensions) compare(other *Dimensions) int {
	return cmp.Or(cmp.Compare(d.Rail, other.Rail), cmp.Compare(d.Channel, other.Channel), cmp.Compare(d.Scene, other.Scene), cmp.Compare(d.Country, other.Country),
		cmp.Compare(d.Currency, other.Currency), cmp.Compare(d.Wallet, other.Wallet))
}
