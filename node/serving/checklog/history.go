package checklog

import (
	"bytes"
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// ChecksPerMark is the number of checks for which one mark of an apiv1.HistorySurvey stands.
const ChecksPerMark = 1000

// IsOutcome reports whether a record is that of an outcome.
func IsOutcome(record []byte) bool { return len(record) > 0 && record[0] == outcomeKind }

// CompareRecords orders records by time. Within a millisecond, checks come first, in the order of their ids.
func CompareRecords(a, b *apiv1.HistoryRecord) int {
	if a.AtMs != b.AtMs {
		return cmp.Compare(a.AtMs, b.AtMs)
	}
	if IsFor(Decisions|Refunds, a.Data) && IsFor(Decisions|Refunds, b.Data) {
		return bytes.Compare(a.Data[idOffset:hashOffset], b.Data[idOffset:hashOffset])
	}
	return bytes.Compare(a.Data[:min(1, len(a.Data))], b.Data[:min(1, len(b.Data))]) // outcomeKind is the highest kind
}
