package decisions

import (
	"cmp"
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// maxEarlierRecords limits the records that are read for one key in one log. Otherwise a file with the same
// transaction id in all rows would take quadratic time.
const maxEarlierRecords = 32

// FindEarlier implements [check.Query.FindEarlier] with the stored answers. It sees the answers from before its
// first call in a request. The counters recognise later ones themselves.
func (r *Recorder) FindEarlier(req *RequestState, q *check.Query) (at int64, advice risk.Advice, subjects uint32) {
	return r.FindEarlierThan(req, q, 0)
}

// FindEarlierThan is like FindEarlier for a stored check, and sees only the answers before a time. Zero means all.
func (r *Recorder) FindEarlierThan(req *RequestState, q *check.Query, before int64) (at int64, advice risk.Advice, subjects uint32) {
	if !r.IsEnabled() {
		return 0, 0, 0
	}
	if req.earlier == nil {
		req.earlier = openEarlierAnswers(r.logs)
	}
	search := earlierSearch{query: q, before: before}
	isCrowded := req.earlier.find(TransactionKey(truncate(q.Payment.TransactionID)), &search)
	if isCrowded {
		// Terminals repeat their ids. This key also depends on payee and amount, but only the journal's
		// records have it, and it changes with the token key.
		req.earlier.find(checklog.PaymentKey(q), &search)
	}
	return search.at, search.advice, search.subjects
}

// earlierAnswers searches the logs of answers during one request.
type earlierAnswers struct {
	finders     []*recordlog.Finder
	crowdedKeys []uint64 // keys that reached maxEarlierRecords without a match
}

func openEarlierAnswers(logs *Logs) *earlierAnswers {
	a := &earlierAnswers{}
	for _, log := range []*recordlog.Log{logs.Allowed, logs.Advised} {
		if finder, err := log.NewFinder(); err == nil { // fails only while the node stops
			a.finders = append(a.finders, finder)
		}
	}
	return a
}

func (a *earlierAnswers) close() {
	for _, finder := range a.finders {
		finder.Close()
	}
}

// find passes the records with a key to a search, oldest first. It reports whether it has left some out.
func (a *earlierAnswers) find(key uint64, s *earlierSearch) (isCrowded bool) {
	if slices.Contains(a.crowdedKeys, key) {
		return true
	}
	// A payment's time is at most a day after its check, and another check of it is at most a day away.
	from := s.query.Payment.Time - 2*dayMillis
	for _, finder := range a.finders {
		recordCount := 0
		// An answer that cannot be read is not stored any more, and the check must still be answered.
		_ = finder.Find(key, from, cmp.Or(s.before, math.MaxInt64), func(checkedAt int64, record []byte) bool {
			recordCount++
			s.add(checkedAt, record)
			return !s.isComplete() && recordCount < maxEarlierRecords
		})
		if s.isComplete() {
			return false
		}
		isCrowded = isCrowded || recordCount == maxEarlierRecords
	}
	if isCrowded && s.subjects == 0 {
		a.crowdedKeys = append(a.crowdedKeys, key)
	}
	return isCrowded
}

// earlierSearch collects the stored answers to one payment.
type earlierSearch struct {
	query  *check.Query
	before int64         // later answers are ignored, unless it is 0
	asked  *stored.Check // the query; nil until a record needs it

	at       int64 // when the payment was counted; 0 until an answer is found
	advice   risk.Advice
	subjects uint32 // a bit for each subject of the query that an answer has
}

func (s *earlierSearch) isComplete() bool { return s.subjects == 1<<len(s.query.Subjects)-1 }

// add notes a record if it is an answer to the payment.
func (s *earlierSearch) add(checkedAt int64, record []byte) {
	d := s.decode(record)
	if d == nil || d.Institution != s.query.Institution {
		return
	}
	if s.asked == nil {
		p := &s.query.Payment
		row := &apiv1.Decision{
			Payment:  &apiv1.Payment{TransactionId: truncate(p.TransactionID), Amount: p.Amount, Currency: p.Currency, TimeMs: p.Time, Refund: p.IsRefund},
			Subjects: checklog.SubjectsOf(s.query),
		}
		s.asked = stored.CheckOf(row, row)
		s.asked.IsPast = true
	}
	d.AtMs = checkedAt
	earlier := stored.CheckOf(d, d)
	if !s.asked.IsRowOf(earlier) {
		return
	}
	if s.at == 0 {
		s.at, s.advice = min(earlier.PaidAtMs(), checkedAt), earlier.Advice
	}
	for i, subject := range s.asked.Source.Subjects {
		// A row may have more subjects than the live check, and those were not counted.
		if isPresent, _ := d.MatchSubject(subject); isPresent || len(subject.Tokens) == 0 {
			s.subjects |= 1 << i
		}
	}
}

// decode returns the answer to a refund if the query is one, and otherwise the answer to a counted payment.
// It returns nil for other records, and for one that it cannot decode.
func (s *earlierSearch) decode(record []byte) *apiv1.Decision {
	if !s.query.Payment.IsRefund {
		d, _ := ReadDecision(record)
		if d == nil || !payment.IsCountedByName(d.Payment.GetPhase(), d.Payment.GetPurpose(), true) {
			return nil
		}
		return d
	}
	if !checklog.IsFor(checklog.Refunds, record) {
		return nil
	}
	d, _ := checklog.ReadDecision(record)
	return d
}
