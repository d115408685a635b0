package decisions

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"sync/atomic"
	"time"
	"unsafe"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving/checklog"
)

// Recorder assigns ids to answers and writes the answers to the logs. Storing "allow" answers as
// decisions can be rate limited. Each goroutine that answers checks needs its
// own [RequestState].
type Recorder struct {
	node           NodeIDPrefix // the bytes of an id that identify this node
	logs           *Logs        // nil if this node keeps no decisions
	grantCostNanos int64        // time that the rate limit allots to grantSize "allow" answers

	// The padding keeps the frequently written fields below off the cache line of the read-only
	// fields above.
	_           [64]byte
	lastCounter atomic.Uint64 // highest id counter value that a RequestState has reserved
	// reservedUntil, a Unix time in nanoseconds, implements the rate limit for "allow" answers. A
	// grant is permission to store grantSize such answers. Each grant advances reservedUntil by
	// grantCostNanos. A grant is denied if it would push reservedUntil past the current time.
	reservedUntil   atomic.Int64
	skippedSinceGap atomic.Uint64 // skipped "allow" answers not yet counted in a gap record
	skippedTotal    atomic.Uint64 // "allow" answers skipped in total
	rate            writeRate
}

// NewRecorder returns a recorder for a node. If logs is nil, the recorder only assigns ids. The
// rate limit allowAnswersPerSecond does not apply to the journal. A million or more means no limit.
func NewRecorder(node NodeIDPrefix, logs *Logs, allowAnswersPerSecond int) *Recorder {
	r := &Recorder{node: node, logs: logs}
	if allowAnswersPerSecond < 1_000_000 {
		r.grantCostNanos = int64(grantSize * time.Second / time.Duration(max(1, allowAnswersPerSecond)))
	}
	r.lastCounter.Store(rand.Uint64())
	return r
}

// IsEnabled reports whether the recorder stores answers as decisions.
func (r *Recorder) IsEnabled() bool { return r.logs != nil && r.logs.keepsDecisions() }

// RequestState is a [Recorder]'s per-request state. A request can contain many checks. A goroutine can
// reuse its RequestState for the next request.
type RequestState struct {
	// TraceID is stored with the answers, until [Recorder.End].
	TraceID string

	now                time.Time
	nowMillis          int64  // now in Unix ms; 0 until an answer has an id
	idText             IDText // the newest id
	idCounter          uint64 // the counter in that id
	reservedIDsLeft    int    // reserved counter values not yet used
	grantedAnswersLeft int    // "allow" answers that the current grant still covers
	isOverLimit        bool   // the rate limit was hit during this request
	skipped            uint64 // "allow" answers not stored
	encoder            encoder
	earlier            *earlierAnswers // nil until the request has a past payment
	history            check.History   // set once the request has a row of history
}

// grantSize is the batch size in which a RequestState reserves id counter values and permission to
// store "allow" answers. Batching avoids contention on the shared atomics.
const grantSize = 64

// Begin must be called before the first answer to a request. The argument now becomes the timestamp
// of all its answers.
func (req *RequestState) Begin(now time.Time) {
	req.now, req.nowMillis, req.isOverLimit, req.history.IsSet = now, 0, false, false
}

// IDText is the buffer for an id's text. It must not change while the answer with that id is in
// use.
type IDText [32]byte

// AssignID assigns an id to answer. The id's string points into buffer.
func (r *Recorder) AssignID(req *RequestState, answer *apiv1.CheckResponse, buffer *IDText) {
	if req.idCounter++; req.reservedIDsLeft == 0 || req.nowMillis == 0 || req.idCounter&0xff == 0 {
		req.formatID(r)
	}
	req.reservedIDsLeft--
	const digits = "0123456789abcdef"
	req.idText[30], req.idText[31] = digits[req.idCounter>>4&0xf], digits[req.idCounter&0xf]
	*buffer = req.idText
	answer.DecisionId = unsafe.String(&buffer[0], len(buffer)) // see IDText
}

// formatID writes a complete id to req.idText. For subsequent answers, AssignID updates only the
// last two digits.
func (req *RequestState) formatID(r *Recorder) {
	if req.reservedIDsLeft == 0 {
		req.reservedIDsLeft, req.idCounter = grantSize, r.lastCounter.Add(grantSize)-grantSize
	}
	req.nowMillis = req.now.UnixMilli()
	var id ID
	binary.BigEndian.PutUint64(id[8:], req.idCounter)
	binary.BigEndian.PutUint16(id[:2], uint16(req.nowMillis>>32))
	binary.BigEndian.PutUint32(id[2:6], uint32(req.nowMillis))
	copy(id[6:10], r.node[:])
	hex.Encode(req.idText[:], id[:])
}

// Record stores an answer with its query. The answer goes to the Allowed log if isAllowed is true, and
// to the Advised log otherwise. Call AssignID first.
func (r *Recorder) Record(req *RequestState, caller *identity.Identity, q *check.Query, answer *apiv1.CheckResponse, isAllowed bool) {
	if r.logs == nil || q.History.IsUnstored {
		return
	}
	var readers checklog.Readers
	switch {
	case q.IsLookUp:
		if r.logs.keepsDecisions() {
			readers = checklog.LookUps
		}
	case q.Payment.IsRefund:
		if r.readersOf(req, caller, isAllowed)&checklog.Decisions != 0 {
			readers = checklog.Refunds
		}
	default:
		readers = r.readersOf(req, caller, isAllowed && !q.History.IsSet) // no rate limit may thin out a load
	}
	if readers == 0 {
		return
	}
	var id ID
	if _, err := hex.Decode(id[:], unsafe.Slice(unsafe.StringData(answer.DecisionId), len(answer.DecisionId))); err != nil {
		return // unreachable: AssignID wrote a valid id
	}
	e := &req.encoder
	e.data = checklog.AppendHead(e.data[:0], readers, id, q)
	var keys [2]uint64
	if readers == checklog.Journal {
		e.writeForJournal(&q.Payment, answer)
	} else {
		e.writeDecision(caller, q, answer)
		e.writeText(14, req.TraceID)
		e.writePast(q, id.Time())
		if q.History.IsSet {
			e.data = append(e.data, historyMark...)
		}
		keys[0] = id.Key()
	}
	if readers&(checklog.Decisions|checklog.Refunds) != 0 {
		keys[1] = TransactionKey(truncate(q.Payment.TransactionID))
	}
	log := r.logs.Advised
	if isAllowed || q.History.IsSet { // its advice has stopped nothing
		log = r.logs.Allowed
	}
	if log.Append(req.nowMillis, keys, e.data) && readers&checklog.Decisions != 0 {
		r.recordHistory(req, caller, q, id)
	}
}

// readersOf returns the features that want an answer recorded.
func (r *Recorder) readersOf(req *RequestState, caller *identity.Identity, isAllowed bool) (readers checklog.Readers) {
	if r.logs.journal != nil && caller.Institution == r.logs.journal.Institution {
		readers = checklog.Journal
	}
	switch {
	case !r.logs.keepsDecisions():
	case isAllowed && !r.reserve(req):
		req.skipped++
	default:
		readers |= checklog.Decisions
	}
	return readers
}

// reserve reports whether the rate limit permits storing one more "allow" answer.
func (r *Recorder) reserve(req *RequestState) bool {
	if r.grantCostNanos == 0 {
		return true
	}
	if req.grantedAnswersLeft > 0 {
		req.grantedAnswersLeft--
		return true
	}
	if req.isOverLimit {
		return false
	}
	now := req.now.UnixNano()
	for {
		reservedUntil := r.reservedUntil.Load()
		next := max(reservedUntil, now-int64(time.Second)) + r.grantCostNanos
		if next > now {
			req.isOverLimit = true
			return false
		}
		if r.reservedUntil.CompareAndSwap(reservedUntil, next) {
			req.grantedAnswersLeft = grantSize - 1
			return true
		}
	}
}

// End must be called after the last answer to a request.
func (r *Recorder) End(req *RequestState) {
	req.TraceID = ""
	if req.earlier != nil {
		req.earlier.close()
		req.earlier = nil
	}
	if req.skipped > 0 {
		r.skippedSinceGap.Add(req.skipped)
		r.skippedTotal.Add(req.skipped)
		req.skipped = 0
	}
}
