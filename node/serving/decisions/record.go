package decisions

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/token"
)

// The first byte of a record is its kind. Package checklog has 'c' and 'o', for checks and outcomes, and
// unverified.go has 'i'. Unknown kinds come from newer releases and are ignored.
const (
	kindDecision           = 'd' // a Decision of an earlier release
	kindGap                = 'g' // a RecordingGap: From, To and Count as varints
	kindQuestion           = 'q' // the hub's query about past payments, and the reply
	kindCompressedQuestion = 'Q' // a long kindQuestion, compressed with DEFLATE
)

// TransactionKey returns the index key for a transaction id, or zero for an empty id. Keys can
// collide, so a lookup must compare the ids too.
func TransactionKey(id string) uint64 { return hashKey('t', id) }

// IdentifyingTransactionKey returns the index key for a transaction id. Unlike [TransactionKey], it
// returns zero for placeholders such as "null", which do not identify a payment.
func IdentifyingTransactionKey(id string) uint64 {
	if token.IsMissingNumber(id) {
		return 0
	}
	return TransactionKey(id)
}

// Key returns the index key of a decision and its outcomes. Keys can collide, so a lookup must
// compare the ids too.
func (id ID) Key() uint64 {
	return mixBits(binary.BigEndian.Uint64(id[:8])*0x9e3779b97f4a7c15 ^ binary.BigEndian.Uint64(id[8:]))
}

// gapKey is the index key of all gaps.
var gapKey = hashKey('g', "gap")

func hashKey(kind byte, text string) uint64 {
	if text == "" {
		return 0
	}
	h := (uint64(14695981039346656037) ^ uint64(kind)) * 1099511628211 // FNV-1a
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 1099511628211
	}
	return mixBits(h)
}

// mixBits is the splitmix64 finalizer, except that it never returns zero.
func mixBits(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return max(1, h^h>>31)
}

func isDecision(record []byte) bool {
	return len(record) > 0 && record[0] == kindDecision || checklog.IsFor(checklog.Decisions, record)
}

// ReadDecision decodes a decision. It returns nil for other kinds of records.
func ReadDecision(record []byte) (*apiv1.Decision, error) {
	if !isDecision(record) {
		return nil, nil
	}
	var err error
	d := &apiv1.Decision{}
	if record[0] == kindDecision {
		err = d.UnmarshalVT(record[1:])
	} else {
		d, err = checklog.ReadDecision(record)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode a stored decision: %w", err)
	}
	return d, nil
}

// RecordingGap counts the answers that could not be stored between From and To.
type RecordingGap struct {
	From, To int64 // Unix ms
	Count    uint64
}

// ReadGap decodes a gap. isGap is false for other kinds of records.
func ReadGap(record []byte) (gap RecordingGap, isGap bool, err error) {
	if len(record) == 0 || record[0] != kindGap {
		return gap, false, nil
	}
	rest := record[1:]
	var numbers [3]uint64
	for i := range numbers {
		n, size := protowire.ConsumeVarint(rest)
		if size < 0 {
			return gap, true, errors.New("cannot decode a stored gap record")
		}
		numbers[i], rest = n, rest[size:]
	}
	return RecordingGap{int64(numbers[0]), int64(numbers[1]), numbers[2]}, true, nil
}

func (g RecordingGap) append(dst []byte) []byte {
	dst = protowire.AppendVarint(append(dst, kindGap), uint64(g.From))
	return protowire.AppendVarint(protowire.AppendVarint(dst, uint64(g.To)), g.Count)
}
