package wire

import (
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Nearly all answers to payment checks are plain: they allow the payment, and have no reasons or
// other details. This file encodes them in one pass. The generated code needs two passes over all
// fields.

// maxPlainText limits the total length of a plain answer's strings and hashes.
const maxPlainText = 120

// isPlain reports whether appendPlain can encode an answer.
func isPlain(m *apiv1.CheckResponse) bool {
	return !m.Listed && !m.Stale && !m.Unenforced && !m.WithoutOwnRules && m.OtherInstitution == nil && m.LimitAmount == nil &&
		m.Reporters|m.ErrorCode == 0 && m.RetryAfterMs|m.SettlementUntilMs == 0 &&
		len(m.Reasons)|len(m.Shadow)|len(m.Trace)|len(m.Weights)|len(m.BrakedRules) == 0 &&
		len(m.Error)|len(m.Settlement)|len(m.PayerWarning)|len(m.PayerWarningZh)|len(m.OwnRules)|len(m.NetworkAdvice)|len(m.HistoryNote) == 0 &&
		len(m.Advice)+len(m.RulesHash)+len(m.Root)+len(m.DecisionId)+len(m.ResponseCode) <= maxPlainText &&
		len(m.ProtoReflect().GetUnknown()) == 0
}

// appendPlain appends the fields of a plain answer. The field numbers come from check.proto.
func appendPlain(dst []byte, m *apiv1.CheckResponse) []byte {
	dst = appendText(dst, 1, m.Advice)
	dst = appendInteger(dst, 5, uint64(m.RulesVersion))
	dst = appendText(dst, 6, m.RulesHash)
	dst = appendInteger(dst, 7, m.Size)
	dst = appendText(dst, 8, m.Root)
	dst = appendInteger(dst, 9, uint64(m.AgeMs))
	dst = appendText(dst, 19, m.DecisionId)
	return appendText(dst, 20, m.ResponseCode)
}

// appendText appends a field of fewer than 128 bytes, unless it is empty.
func appendText[T string | []byte](dst []byte, field byte, text T) []byte {
	switch {
	case len(text) == 0:
		return dst
	case field < 16:
		dst = append(dst, field<<3|byte(protowire.BytesType), byte(len(text)))
	default: // the tag takes two bytes
		dst = append(dst, field<<3|byte(protowire.BytesType)|0x80, field>>4, byte(len(text)))
	}
	return append(dst, text...)
}

// appendInteger appends a field with a number below 16, unless its value is zero.
func appendInteger(dst []byte, field byte, value uint64) []byte {
	if value == 0 {
		return dst
	}
	dst = append(dst, field<<3|byte(protowire.VarintType))
	for ; value >= 0x80; value >>= 7 {
		dst = append(dst, byte(value)|0x80)
	}
	return append(dst, byte(value))
}
