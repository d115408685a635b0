package verification

import (
	"strconv"

	"github.com/risknet/risknet/risk"
)

// Record is the value stored under a key. Times are in Unix milliseconds.
type Record struct {
	Changed int64
	Expires int64  // zero if the record was ended
	Leaf    uint64 // the last ledger index that the identity check covers
	Terms   string // the highest amount covered, in decimal; empty for any amount
}

func (r Record) coversAmount(amount int64) bool {
	if r.Terms == "" {
		return true
	}
	highest, err := strconv.ParseInt(r.Terms, 10, 64)
	return err == nil && amount <= highest
}

// Records reads a node's records at one point in time.
type Records struct {
	Lookup func(risk.Token) Record // returns the zero value for an unknown key
	Now    int64
}

// Match combines the records of all subjects of a payment. It holds their lowest values.
type Match struct {
	Subject  int // the index of a payer identifier
	Expires  int64
	leaf     uint64
	changed  int64
	verified uint64 // bit i is set if subject i has a record
}

// FindClearance returns an identity check for this payment, or for an earlier try of it. newestLeaf is the ledger index
// of the last change to the payment's listings, which the identity check must cover.
func (r Records) FindClearance(p *Payment, newestLeaf uint64) (Match, bool) {
	for _, kind := range [...]recordKind{clearance, retry, clearance &^ byPayee, clearance &^ byCurrency, clearance &^ (byPayee | byCurrency)} {
		if m, ok := r.findUnrevoked(p, kind); ok && m.leaf >= newestLeaf {
			return m, true
		}
	}
	return Match{}, false
}

// FindWaiver is like [Records.FindClearance], but accepts any payment by this payer on this device.
func (r Records) FindWaiver(p *Payment, newestLeaf uint64) (Match, bool) {
	m, ok := r.findUnrevoked(p, waiver)
	return m, ok && m.leaf >= newestLeaf
}

func (r Records) findUnrevoked(p *Payment, kind recordKind) (Match, bool) {
	m, ok := r.find(p, kind)
	return m, ok && !r.isRevoked(p, m)
}

// wasRevoked reports whether a revocation followed the payment's record, even if that record has expired.
func (r Records) wasRevoked(p *Payment, kind recordKind) bool {
	m, ok := Records{Lookup: r.Lookup}.find(p, kind)
	return ok && r.isRevoked(p, m)
}

// isRevoked ignores unverified placeholders. Otherwise one fraud would affect everyone who sends "unknown".
func (r Records) isRevoked(p *Payment, m Match) (isRevoked bool) {
	ignored := p.Placeholders &^ m.verified
	for i := range p.Subjects {
		if p.Subjects[i].isPayerOrDevice() && ignored>>i&1 == 0 {
			p.eachToken(i, func(t *risk.TokenLookup) {
				isRevoked = isRevoked || r.Lookup(p.key(revocation, t).Token).Changed >= m.changed
			})
		}
	}
	return isRevoked
}

// find requires a record for every combination of subjects. Otherwise a stolen card would pass beside a verified phone.
func (r Records) find(p *Payment, kind recordKind) (m Match, isFound bool) {
	isMissing := false
	p.eachParties(kind, func(of parties) {
		if isMissing {
			return
		}
		record, subjects := r.findNewest(p, kind, of), uint64(1)<<of.payer|uint64(1)<<of.device
		if record.Expires <= r.Now || !record.coversAmount(p.Amount) {
			isMissing = p.Placeholders&subjects == 0
			return
		}
		if !isFound {
			m, isFound = Match{of.payer, record.Expires, record.Leaf, record.Changed, subjects}, true
		}
		m = Match{m.Subject, min(m.Expires, record.Expires), min(m.leaf, record.Leaf), min(m.changed, record.Changed), m.verified | subjects}
	})
	return m, isFound && !isMissing
}

func (r Records) findNewest(p *Payment, kind recordKind, of parties) (newest Record) {
	p.eachKey(kind, of, func(k Key) {
		if record := r.Lookup(k.Token); record.Changed > newest.Changed {
			newest = record
		}
	})
	return newest
}
