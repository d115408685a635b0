package figures

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Figure is the number and the total amount of payments that have the same rail, channel, scene,
// country, currency and wallet ([Words]).
type Figure struct {
	Words
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"` // in minor units
}

// Day has the figures of one institution for one day. The institution closes a day when it sends
// these figures to the hub. A correction is a new version of the day.
type Day struct {
	Date        string   `json:"date"` // such as 2026-12-03, in the institution's time zone
	Version     int      `json:"version"`
	FirstClosed int64    `json:"first_closed_at_ms"` // when version 1 was closed, in Unix milliseconds
	ClosedAt    int64    `json:"closed_at_ms"`
	Institution string   `json:"institution"`
	Salt        []byte   `json:"salt"` // random for each version; see Commits
	Figures     []Figure `json:"figures"`
}

// Commits returns the text whose hash an institution publishes in the ledger when it closes the
// day. Without the random salt in the text, others could find the figures by hashing guesses.
//
// The text has two formats, and neither can change. A day without names of wallets has the first
// one, so it has the same hash in all releases. The second format begins with a line of its own, and
// has the wallet in each figure. Programs of older protocols do not know it, and would report that
// the day does not match its hash.
func (d *Day) Commits() (text []byte) {
	hasWallets := d.HasWallets()
	if hasWallets {
		text = []byte("closed day 2\n")
	}
	return appendFigures(fmt.Appendf(text, "%s\n%d\n%x\n", d.Date, d.Version, d.Salt), d.Figures, hasWallets)
}

func appendFigures(text []byte, list []Figure, withWallets bool) []byte {
	for i := range list {
		f := &list[i]
		text = fmt.Appendf(text, "%q %q %q %q %q ", f.Rail, f.Channel, f.Scene, f.Country, f.Currency)
		if withWallets { // in hex, because %q depends on the version of Unicode
			text = fmt.Appendf(text, "[%x] ", f.Wallet)
		}
		text = fmt.Appendf(text, "%d %d\n", f.Count, f.Amount)
	}
	return text
}

const (
	// maxSum is the largest total of a day, in minor units. With this limit, the total of a year
	// fits into 64 bits.
	maxSum = 10_000_000_000_000_000
	// maxFigures is the largest number of figures in a day.
	maxFigures = 5_000
)

// Valid validates the figures of a day that another institution has closed. It replaces rails and
// channels that this version does not know with "other".
func (d *Day) Valid() error {
	if _, err := time.Parse(time.DateOnly, d.Date); err != nil {
		return fmt.Errorf("date: %q is not a date such as 2026-12-03", d.Date)
	}
	return validateFigures(d.Figures, maxSum)
}

// validateFigures validates figures whose counts and amounts may be as large as limit, and replaces
// their unknown words.
func validateFigures(list []Figure, limit int64) error {
	if len(list) > maxFigures {
		return fmt.Errorf("figures: there are %d; at most %d are possible", len(list), maxFigures)
	}
	for i := range list {
		f := &list[i]
		if err := f.valid(); err != nil {
			return err
		}
		if f.Count <= 0 || f.Amount < 0 || f.Count > limit || f.Amount > limit {
			return errors.New("figures: a count or an amount is negative or too large")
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
		at, exists := slices.BinarySearchFunc(sums, f.Currency, func(s Sum, currency string) int { return cmp.Compare(s.Currency, currency) })
		if !exists {
			sums = slices.Insert(sums, at, Sum{Currency: f.Currency})
		}
		sums[at].Amount = addCapped(sums[at].Amount, f.Amount)
	}
	return sums
}

// Equal reports whether two versions have the same figures.
func (d *Day) Equal(o *Day) bool { return slices.Equal(d.Figures, o.Figures) }

// addCapped adds two numbers that are not negative. If the result is too large, it returns the
// largest number. So false figures of one institution cannot make a total small or negative.
func addCapped(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// Book adds up payments by the day on which they were made. Payments with the same transaction id
// and parties (payee and payer) count only once.
type Book struct {
	Twice    int // payments that were added again, and not counted
	days     map[string]map[Words]*Figure
	payments map[[16]byte]countedPayment
}

// countedPayment has the details of a payment that was counted.
type countedPayment struct {
	figure  *Figure // the figure in which the payment is counted
	amount  int64
	parties Parties
}

// Add is [Book.AddWithParties] for a payment whose payee and payer are not known.
func (b *Book) Add(transactionID string, at time.Time, w Words, amount int64) error {
	return b.AddWithParties(Parties{}, transactionID, at, w, amount)
}

// AddWithParties counts a payment, unless it was counted before. A payment is new if it has no
// transaction id, or if all earlier payments with its id have other parties.
func (b *Book) AddWithParties(parties Parties, transactionID string, at time.Time, w Words, amount int64) error {
	if amount < 0 {
		return errors.New("amount: is negative; leave out refunds")
	}
	if b.days == nil {
		b.days, b.payments = map[string]map[Words]*Figure{}, map[[16]byte]countedPayment{}
	}
	date := at.Format(time.DateOnly)
	id, earlier, isCounted := b.findPayment(transactionID, parties)
	isCounted = isCounted && transactionID != ""
	if isCounted && earlier.amount == amount {
		w = b.completeWallet(&earlier, date, w)
	}
	figure := b.days[date][w]
	if isCounted {
		if earlier.figure != figure || earlier.amount != amount {
			return fmt.Errorf("transaction_id: %q is in an earlier row with another %s; correct one of the rows", transactionID, b.describeDifferences(earlier, date, w, amount))
		}
		b.Twice++
		earlier.parties = Parties{cmp.Or(earlier.parties.Payee, parties.Payee), cmp.Or(earlier.parties.Payer, parties.Payer)}
		b.payments[id] = earlier
		return nil
	}
	if amount > maxSum || figure != nil && figure.Amount > maxSum-amount {
		return errors.New("amount: the sum of the day is too large; see whether the amounts are in the right unit")
	}
	if figure == nil {
		figure = b.newFigure(date, w)
	}
	figure.Count, figure.Amount = figure.Count+1, figure.Amount+amount
	if transactionID != "" {
		b.payments[id] = countedPayment{figure, amount, parties}
	}
	return nil
}

// completeWallet handles a payment that is in two rows, if only one of them names the wallet. The
// payment then counts under this wallet. completeWallet returns the words of the second row.
func (b *Book) completeWallet(earlier *countedPayment, date string, w Words) Words {
	unnamed := w
	unnamed.Wallet = ""
	switch {
	case w.Wallet == "":
		w.Wallet = earlier.figure.Wallet
	case earlier.figure == b.days[date][unnamed]:
		if earlier.figure.Count, earlier.figure.Amount = earlier.figure.Count-1, earlier.figure.Amount-earlier.amount; earlier.figure.Count == 0 {
			delete(b.days[date], unnamed)
		}
		if earlier.figure = b.days[date][w]; earlier.figure == nil {
			earlier.figure = b.newFigure(date, w)
		}
		earlier.figure.Count, earlier.figure.Amount = earlier.figure.Count+1, addCapped(earlier.figure.Amount, earlier.amount)
	}
	return w
}

// describeDifferences names the details in which a payment differs from an earlier one with the
// same transaction id.
func (b *Book) describeDifferences(earlier countedPayment, date string, w Words, amount int64) string {
	words, differences := earlier.figure.Words, []string{}
	if earlier.amount != amount && words.Currency == w.Currency {
		differences = append(differences, fmt.Sprintf("amount (%s, and here %s)", Money(earlier.amount, words.Currency), Money(amount, w.Currency)))
	}
	if b.days[date][words] != earlier.figure {
		differences = append(differences, "day")
	}
	for _, word := range []struct{ name, before, now string }{{"currency", words.Currency, w.Currency}, {"rail", words.Rail, w.Rail}, {"channel", words.Channel, w.Channel},
		{"scene", words.Scene, w.Scene}, {"country", words.Country, w.Country}, {"wallet", words.Wallet, w.Wallet}} {
		if word.before != word.now {
			differences = append(differences, fmt.Sprintf("%s (%s, and here %s)", word.name, cmp.Or(word.before, "none"), cmp.Or(word.now, "none")))
		}
	}
	return strings.Join(differences, ", ")
}

// shortHash returns a short hash of a transaction id, to save memory. A book can have millions of
// payments.
func shortHash(transactionID string) [16]byte {
	hash := sha256.Sum256([]byte(transactionID))
	return [16]byte(hash[:])
}

func (b *Book) newFigure(date string, w Words) *Figure {
	if b.days[date] == nil {
		b.days[date] = map[Words]*Figure{}
	}
	figure := &Figure{Words: w}
	b.days[date][w] = figure
	return figure
}

// Days returns the figures of all days, sorted.
func (b *Book) Days() (days []Day) {
	for _, date := range slices.Sorted(maps.Keys(b.days)) {
		day := Day{Date: date}
		for _, figure := range b.days[date] {
			day.Figures = append(day.Figures, *figure)
		}
		slices.SortFunc(day.Figures, func(a, b Figure) int { return a.compare(&b.Words) })
		days = append(days, day)
	}
	return days
}

func (w *Words) compare(o *Words) int {
	return cmp.Or(cmp.Compare(w.Rail, o.Rail), cmp.Compare(w.Channel, o.Channel), cmp.Compare(w.Scene, o.Scene), cmp.Compare(w.Country, o.Country),
		cmp.Compare(w.Currency, o.Currency), cmp.Compare(w.Wallet, o.Wallet))
}
