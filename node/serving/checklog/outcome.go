package checklog

import (
	"bytes"
	"cmp"

	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// The record of an outcome is 'o', an encoded apiv1.PaymentOutcome, and the institution's name in a field that the
// message reserves. Releases up to v0.4.0 neither write nor read that field. A decline ends with another reserved
// field, which says whether it is a copy. v0.10.0 writes that field only for a copy, and earlier releases skip it.
const (
	outcomeKind      = 'o'
	institutionField = 100
	copyField        = 101
)

// The marks cannot be the end of a name, because they have control characters.
var (
	copyMark     = protowire.AppendVarint(protowire.AppendTag(nil, copyField, protowire.VarintType), 1)
	originalMark = protowire.AppendVarint(protowire.AppendTag(nil, copyField, protowire.VarintType), 0)
)

// IsCopy reports whether the record of an outcome is a decline that counts with a later check of its payment.
func IsCopy(record []byte) bool { return bytes.HasSuffix(record, copyMark) }

// IsOriginal reports whether the record of an outcome is a decline that counts with its own check. The payment may
// still have a later check, which a sibling had answered just before.
func IsOriginal(record []byte) bool { return bytes.HasSuffix(record, originalMark) }

// EncodeOutcome returns the record of an institution's outcome.
func EncodeOutcome(o *apiv1.PaymentOutcome, institution string, isCopy bool) ([]byte, error) {
	size := 1 + o.SizeVT()
	record := make([]byte, size, size+protowire.SizeTag(institutionField)+protowire.SizeBytes(len(institution)))
	record[0] = outcomeKind
	_, err := o.MarshalToSizedBufferVT(record[1:])
	if record = appendText(record, institutionField, institution); isCopy {
		record = append(record, copyMark...)
	} else if outcome.Parse(o.Result) == outcome.Declined {
		record = append(record, originalMark...)
	}
	return record, err
}

// ReadOutcome returns nil for other kinds of records. The institution is empty in a record of an earlier release.
func ReadOutcome(record []byte) (o *apiv1.PaymentOutcome, institution string) {
	if len(record) == 0 || record[0] != outcomeKind {
		return nil, ""
	}
	o = &apiv1.PaymentOutcome{}
	if o.UnmarshalVT(record[1:]) != nil {
		return nil, ""
	}
	unknown := o.ProtoReflect().GetUnknown()
	if number, _, size := protowire.ConsumeTag(unknown); number == institutionField {
		institution, _ = protowire.ConsumeString(unknown[size:])
	}
	o.ProtoReflect().SetUnknown(nil)
	return o, institution
}

// AuthorizationMillis is how far back the checks of an authorization are sought first: a day for the result to
// arrive, and a day in which checks can repeat a payment.
const AuthorizationMillis = 2 * payment.RepeatWindowMillis

// FirstSearchFrom returns the time from which the checks of an outcome's payment are sought first. It is zero for a
// finding, which may be about any stored payment.
func FirstSearchFrom(o *apiv1.PaymentOutcome, now int64) int64 {
	if !apiv1.IsAuthorizationResult(o.Result) {
		return 0
	}
	return min(now, cmp.Or(o.AtMs, now), cmp.Or(o.PaidFromMs, o.PaidToMs, now)) - AuthorizationMillis
}
