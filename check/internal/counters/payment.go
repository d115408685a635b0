package counters

import (
	"math"
	"math/bits"
	"time"

	"github.com/risknet/risknet/rules"
)

// Times are in Unix milliseconds, and durations in milliseconds.
const (
	second = int64(time.Second / time.Millisecond)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

// windowLengths follows [rules.WindowNames].
var windowLengths = [rules.Windows]int64{minute, 10 * minute, hour, day, 7 * day, 30 * day}

// dayWindow is the index of 24h among them.
const dayWindow = 3

// LongestWindow returns the length of the longest window whose bit is set, or 0.
func LongestWindow(windows uint8) time.Duration {
	return time.Duration(longestWindow(windows)) * time.Millisecond
}

func longestWindow(windows uint8) int64 {
	windows &= AllWindows
	if windows == 0 {
		return 0
	}
	return windowLengths[bits.Len8(windows)-1]
}

// AllWindows has the bit of each window.
const AllWindows = 1<<rules.Windows - 1

// Payment is a payment as one of its subjects sees it.
type Payment struct {
	Subject uint64 // hash of the subject's token; never 0
	Former  uint64 // the subject's hash under the previous token key; 0 for none
	// Key is the same in all checks of this payment and subject. Zero means that each check is a
	// new payment.
	Key      uint64
	Now      int64 // the node's time
	At       int64 // when the payment counts: Now, or earlier if IsPast is set
	Amount   int64 // of this check, in minor units
	Amounts  Amounts
	Party    Party
	Currency Currency

	UTCOffsetMinutes int16 // decides when a day begins
	Windows          uint8 // a bit for each window that a rule reads
	ReadsToday       bool  // a rule reads the payments since midnight

	IsPast     bool // it comes from a file of earlier payments
	IsOnlyRead bool // the check will not be counted in this store
	IsAddress  bool // the subject is an IP address

	// IsOnlyForHabits is set if the rules read only habits and signs, so the payment itself is not kept.
	IsOnlyForHabits bool

	// IsFirstParty is set if the earlier checks gave the subject no counterparty but an IP address. IsBetterParty is
	// set if Party identifies the counterparty, and no earlier check did.
	IsFirstParty, IsBetterParty bool

	// The verdict. Read ignores these fields.
	IsUsual          bool // not stopped, so the amount belongs to the habit
	IsDenied         bool
	HasUnusualAmount bool // the subject is the payer, and a rule about the amount advised a stop

	// WasCounted is set if the check Earlier has counted the payment, even if the table of payments has
	// forgotten it.
	WasCounted bool
	Earlier    EarlierCheck
}

// EarlierCheck is the check that counted a payment.
type EarlierCheck struct {
	At                int64 // when the payment counts
	IsUsual, IsDenied bool  // as in Payment
}

func (p *Payment) readsCounts() bool { return p.Windows != 0 || p.ReadsToday }

// Midnight returns the start of the day on which the payment counts.
func (p *Payment) Midnight() int64 { return p.midnightBefore(p.At) }

// midnightBefore returns the start of the day that contains the time at.
func (p *Payment) midnightBefore(at int64) int64 {
	return at - (at+int64(p.UTCOffsetMinutes)*minute)%day
}

// neededHistory returns how far back a rule may look at any time of the day.
func (p *Payment) neededHistory() int64 {
	if p.ReadsToday || p.Windows == 0 { // events do not carry ReadsToday
		return max(day, longestWindow(p.Windows))
	}
	return longestWindow(p.Windows)
}

// earliest returns the time of the oldest payment that a check sees.
func (p *Payment) earliest() int64 {
	from := p.At - longestWindow(p.Windows) + 1
	if p.ReadsToday {
		from = min(from, p.midnightBefore(p.At))
	}
	// A row of a file does not see payments beyond maxAge, because a save may or may not have deleted them.
	return max(from, p.Now-maxAge, 1)
}

// latest returns the time of the newest payment that a check sees. A concurrent check may have
// read the clock a little later.
func (p *Payment) latest() int64 {
	if p.IsPast {
		return p.At
	}
	return p.Now + maxLead
}

// maxLead is how far a payment may be ahead of the clock. A later one was counted by a wrong clock.
const maxLead = minute

// marks is the state of a counted payment. It fits into changeBits bits.
type marks uint8

const (
	markUsual        marks = 1 << iota // its amount is in the habit
	markDenied                         // the newest answer was deny
	markDeclined                       // it was reported as declined after that answer
	markSign                           // it is a sign of a stolen card
	markPast                           // it was counted at its own time
	markGood                           // it was stopped, and then confirmed as good
	markSecondAmount                   // it counts with the second of its Amounts

	// markApproved is final. No bit is free for it, so it is a pair of marks that otherwise exclude each other.
	markApproved = markDenied | markDeclined
)

func (m marks) has(mark marks) bool { return m&mark != 0 }
func (m marks) isApproved() bool    { return m&markApproved == markApproved }
func (m marks) isPaid() bool        { return m.isApproved() || !m.has(markDenied|markDeclined) }

func (m marks) with(mark marks, isSet bool) marks {
	if isSet {
		return m | mark
	}
	return m &^ mark
}

// marks returns the state of a payment after its first check.
func (p *Payment) marks() marks {
	m := marks(0).with(markUsual, p.IsUsual && p.Amount > 0)
	m = m.with(markDenied, p.IsDenied)
	m = m.with(markSign, p.HasUnusualAmount && !p.IsUsual)
	m = m.with(markSecondAmount, p.Amounts.secondCounts)
	return m.with(markPast, p.IsPast)
}

func (p *Payment) asRecent(m marks) recentPayment {
	return recentPayment{subject: p.Subject, at: p.At, amount: p.Amount, party: p.Party, id: uint32(p.Key), currency: p.Currency, isPaid: m.isPaid()}
}

// Currency is a currency code in 16 bits. Zero means that the payment names none.
type Currency uint16

const (
	letterBits      = 5
	currencyLetters = 3
	// unknownCurrency is set in the hash of a text that is not three capital letters.
	unknownCurrency = 1 << (letterBits * currencyLetters)
)

// CurrencyOf encodes a currency code.
func CurrencyOf(code string) Currency {
	var packed, hash Currency
	isCode := len(code) == currencyLetters
	for i := range len(code) {
		isCode = isCode && 'A' <= code[i] && code[i] <= 'Z'
		packed = packed<<letterBits | Currency(code[i]-'A')
		hash = hash*31 + Currency(code[i])
	}
	switch {
	case code == "":
		return 0
	case isCode:
		return packed + 1
	}
	return unknownCurrency | hash>>2 // never signsCurrency
}

// addCapped returns a+b, capped at math.MaxInt64.
func addCapped(a, b int64) int64 {
	if b > 0 && a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// mixBits scrambles a hash, because test tokens differ in only a few bits.
func mixBits(p uint64) uint64 {
	p ^= p >> 32
	p *= 0x9e3779b97f4a7c15
	return p ^ p>>29
}

// MixHashes combines a and b into a hash that depends on all of their bits.
func MixHashes(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xd6e8feb86659fd93)
	return high ^ low
}
