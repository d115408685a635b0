package decisions

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// An authorization follows its checks within seconds. So the newest checks stay in memory until an outcome with their
// transaction id is stored, and that outcome reads no record back.
//
// The table cannot know whether it has all checks of a payment: it is empty after a restart, and drops old checks.
// Only the logs' indexes decide that. If they list any other record, such as a copy, the logs are searched.

// maxUnfinishedChecks bounds the work for a transaction id that many terminals share.
const maxUnfinishedChecks = 8

// unfinishedChecks is that table. It has two generations, and empties the older one when the newer one is full.
type unfinishedChecks struct {
	generationBytes int

	mu           sync.Mutex
	newer, older generation
}

// generation chains the checks of each transaction id in one array, so that adding one does not allocate.
type generation struct {
	data []byte            // for each check: its record, and then a trailer
	ends map[uint64]uint32 // of the last check, by [TransactionKey]
}

// A trailer has the record's position in its log, its length, and the end of the previous check, or zero.
const trailerBytes = 8 + 4 + 4

// inAdvised tells a position in the Advised log from the same one in the Allowed log.
const inAdvised recordlog.Position = 1 << 63

func (t *unfinishedChecks) addAdvised(p recordlog.Position, keys [2]uint64, record []byte) {
	t.add(p|inAdvised, keys, record)
}

// add receives each record that the Allowed log has written.
func (t *unfinishedChecks) add(p recordlog.Position, keys [2]uint64, record []byte) {
	key, size := keys[1], len(record)+trailerBytes
	if key == 0 || size > t.generationBytes || !checklog.IsFor(checklog.Decisions, record) || MayBeHistory(record) { // its outcome came with it
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := &t.newer
	if len(g.data)+size > cap(g.data) {
		t.newer, t.older = t.older, t.newer
		if g.data == nil {
			*g = generation{make([]byte, 0, t.generationBytes), map[uint64]uint32{}}
		}
		g.data = g.data[:0]
		clear(g.ends)
	}
	g.data = binary.LittleEndian.AppendUint64(append(g.data, record...), uint64(p))
	g.data = binary.LittleEndian.AppendUint32(g.data, uint32(len(record)))
	g.data = binary.LittleEndian.AppendUint32(g.data, g.ends[key])
	g.ends[key] = uint32(len(g.data))
}

// finish must precede the storing of an outcome.
func (t *unfinishedChecks) finish(key uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.newer.ends, key)
	delete(t.older.ends, key)
}

// each visits the newest checks with a key, newest first. It holds the lock meanwhile.
func (t *unfinishedChecks) each(key uint64, visit func(p recordlog.Position, record []byte)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	count := 0
	for _, g := range []*generation{&t.newer, &t.older} {
		for end := g.ends[key]; end != 0 && count < maxUnfinishedChecks; count++ {
			before, trailer := g.data[:end-trailerBytes], g.data[end-trailerBytes:]
			visit(recordlog.Position(binary.LittleEndian.Uint64(trailer)), before[len(before)-int(binary.LittleEndian.Uint32(trailer[8:])):])
			end = binary.LittleEndian.Uint32(trailer[12:])
		}
	}
}

// has reports whether a decision is in the table. If so, it has no outcome.
func (t *unfinishedChecks) has(transactionID string, id ID) (isFound bool) {
	t.each(TransactionKey(transactionID), func(_ recordlog.Position, record []byte) { isFound = isFound || checklog.IDOf(record) == id })
	return isFound
}

// findUnfinished returns what a search for a transaction id would find. It returns false if only a search can tell.
// It also returns the number of records with the id, but counts little further than maxUnfinishedChecks.
func (a *Archive) findUnfinished(ctx context.Context, transactionID, institution string, from int64) (found []*apiv1.Decision, records int, ok bool) {
	const limit = maxUnfinishedChecks + 1
	key, logs := TransactionKey(transactionID), a.logs
	listed, findingsErr := logs.Findings.AppendPositions(ctx, make([]recordlog.Position, 0, limit), key, from-dayMillis, limit)
	hasFindings := len(listed) > 0
	listed, advisedErr := logs.Advised.AppendPositions(ctx, listed, key, from, limit)
	for i := range listed {
		listed[i] |= inAdvised
	}
	listed, err := logs.Allowed.AppendPositions(ctx, listed, key, from, limit)
	if hasFindings || cmp.Or(findingsErr, advisedErr, err) != nil {
		return nil, len(listed), false
	}
	if len(listed) == 0 {
		return nil, 0, true
	}
	var decoder checklog.Decoder
	kept, count := max(from, a.now()-min(logs.keep, logs.keepAllowed).Milliseconds()), 0
	ok = true
	logs.unfinished.each(key, func(p recordlog.Position, record []byte) {
		d := a.decodeWithoutFacts(&decoder, record)
		ok, count = ok && slices.Contains(listed, p) && d.GetAtMs() >= kept, count+1
		if ok && d.Institution == institution && d.Payment.TransactionId == transactionID {
			found, d.Node = append(found, d), a.node
		}
	})
	return found, len(listed), ok && count == len(listed)
}
