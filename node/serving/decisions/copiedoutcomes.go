package decisions

import (
	"math"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
)

// outcomeNews holds what the Outcomes log has received, and the archive has yet to apply.
type outcomeNews struct {
	node string

	mu           sync.Mutex
	waitingSince int64 // no earlier outcome is waiting; zero until the log was read
	hasFinding   bool  // one of the waiting outcomes is a finding
}

// addWaiting notes the outcomes from a time on. o is the first of them, or nil.
func (n *outcomeNews) addWaiting(at int64, o *apiv1.PaymentOutcome) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waitingSince = min(n.waitingSince, at)
	n.hasFinding = n.hasFinding || o != nil && !apiv1.IsAuthorizationResult(o.Result)
}

// MayLackFindings reports whether a search is for a finding, while another is waiting and may correct it.
func (a *Archive) MayLackFindings(f *Filter) bool {
	n := a.logs.news
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hasFinding && f.storedResult().IsFinding()
}

// takeWaitingBefore returns waitingSince if it precedes a time, or is zero. The caller then adds the outcomes that go
// on waiting.
func (n *outcomeNews) takeWaitingBefore(until int64) (since int64, isDue bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if since, isDue = n.waitingSince, n.waitingSince < max(1, until); isDue {
		n.waitingSince, n.hasFinding = math.MaxInt64, false
	}
	return since, isDue
}

// noteCopiedOutcome implements recordlog.Options.OnCopy.
func (l *Logs) noteCopiedOutcome(_ string, at int64, record []byte) {
	n := l.news
	if len(record) > 0 && record[0] == kindWaiting {
		n.addWaiting(at, readOutcome(record[1:]))
	}
	if o, _ := checklog.ReadOutcome(record); o != nil {
		l.unfinished.finish(TransactionKey(o.TransactionId))
	}
}
