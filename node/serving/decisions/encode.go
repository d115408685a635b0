package decisions

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/rules"
)

// encoder writes an apiv1.Decision in the protobuf wire format. It is hand-written because encoding
// with the generated code would take longer than checking the payment. The field numbers come from
// decisions.proto, check.proto and common.proto.
type encoder struct {
	data  []byte
	texts mask.Cache
}

// maxTextBytes is the maximum stored length of a caller's string. Longer strings are truncated,
// because payments are stored for months.
const maxTextBytes = risk.MaxNameBytes

// beginMessage starts a nested message and returns its position. It reserves one byte for the length,
// which is enough for most messages.
func (e *encoder) beginMessage(field protowire.Number) (start int) {
	e.writeTag(field, protowire.BytesType)
	e.data = append(e.data, 0)
	return len(e.data)
}

func (e *encoder) endMessage(start int) {
	size := len(e.data) - start
	if size < 0x80 {
		e.data[start-1] = byte(size)
		return
	}
	var length [binary.MaxVarintLen64]byte
	e.data = slices.Replace(e.data, start-1, start, protowire.AppendVarint(length[:0], uint64(size))...)
}

func (e *encoder) writeTag(field protowire.Number, kind protowire.Type) {
	e.data = binary.AppendUvarint(e.data, protowire.EncodeTag(field, kind))
}

func (e *encoder) writeText(field protowire.Number, s string) {
	if s == "" {
		return
	}
	e.writeTag(field, protowire.BytesType)
	e.data = append(binary.AppendUvarint(e.data, uint64(len(s))), s...)
}

func (e *encoder) writeNumber(field protowire.Number, n uint64) {
	if n != 0 {
		data := binary.AppendUvarint(e.data, protowire.EncodeTag(field, protowire.VarintType))
		e.data = binary.AppendUvarint(data, n)
	}
}

func (e *encoder) writeFlag(field protowire.Number, value bool) {
	if value {
		e.writeNumber(field, 1)
	}
}

// writePast writes the field only if the payment time would mislead readers.
func (e *encoder) writePast(q *check.Query, checkedMs int64) {
	if q.IsPast != stored.LooksPast(q.Payment.Time, checkedMs) {
		e.writeTag(16, protowire.VarintType)
		e.data = binary.AppendUvarint(e.data, protowire.EncodeBool(q.IsPast))
	}
}

// writeNumbers writes a list of numbers, unless all are zero.
func (e *encoder) writeNumbers(field protowire.Number, list []int64) {
	allBits := int64(0)
	for _, n := range list {
		allBits |= n
	}
	if allBits == 0 {
		return
	}
	start := e.beginMessage(field)
	for _, n := range list {
		e.data = binary.AppendUvarint(e.data, uint64(n))
	}
	e.endMessage(start)
}

// writeDecision writes a decision. It omits the fields id, at_ms and node, which a reader can
// derive, and the fields in the head of the record.
func (e *encoder) writeDecision(caller *identity.Identity, q *check.Query, answer *apiv1.CheckResponse) {
	e.writeText(3, caller.Institution)
	e.writeText(4, caller.Name)
	facts := q.Facts()
	e.writePayment(&facts.Payment)
	e.writeAnswer(answer)
	e.writeText(11, facts.Payment.Products)
	e.writeFlag(12, facts.Payment.ProductsInUse)
	e.writeOwnFacts(q.ReadOwnFacts())
	e.writeFacts("any", &facts.Any)
	for i := range facts.ByRole {
		if subjectFacts := &facts.ByRole[i]; subjectFacts.Listed || subjectFacts.Present {
			e.writeFacts(risk.Role(i).String(), subjectFacts)
		}
	}
	for i := range facts.ByKind {
		if subjectFacts := &facts.ByKind[i]; subjectFacts.Listed || subjectFacts.Present {
			e.writeFacts(risk.Kind(i).String(), subjectFacts)
		}
	}
	for i := range facts.Evidence() {
		e.writeEvidence(&facts.Evidence()[i])
	}
	for i := range facts.Counters {
		e.writeCounter(&facts.Counters[i])
	}
}

func (e *encoder) writeCounter(c *rules.Reading) {
	if !c.Present {
		return
	}
	start := e.beginMessage(20)
	e.writeText(1, c.Name)
	e.writeNumber(2, c.ID)
	for i, value := range [...]int64{c.Count, c.Amount, c.Largest, c.Distinct, c.SinceFirst, c.SinceLast, c.History} {
		e.writeNumber(protowire.Number(3+i), uint64(value))
	}
	e.endMessage(start)
}

func (e *encoder) writeEvidence(evidence *rules.Evidence) {
	start := e.beginMessage(17)
	e.writeText(1, evidence.Role.String())
	e.writeText(2, evidence.SubjectKind.String())
	if evidence.Kind != evidence.SubjectKind {
		e.writeText(3, evidence.Kind.String())
	}
	e.writeText(4, evidence.List.String())
	e.writeNumber(5, uint64(evidence.Level))
	e.writeNumber(6, uint64(evidence.Code))
	e.writeFlag(7, evidence.IsVictim)
	e.writeFlag(8, evidence.IsOwn)
	e.writeNumber(9, uint64(evidence.Reporter))
	e.writeText(10, evidence.Advice.String())
	e.writeText(11, evidence.Cap.String())
	e.writeNumber(12, uint64(evidence.Confidence))
	e.writeNumber(13, uint64(evidence.Origins))
	e.writeFlag(14, evidence.Authority)
	e.endMessage(start)
}

// writeOwnFacts writes the declared facts as they were read, and never as they were sent.
func (e *encoder) writeOwnFacts(facts *rules.OwnFacts) {
	if facts == nil {
		return
	}
	for i, declaration := range facts.Declared() {
		entry := e.beginMessage(13)
		e.writeText(1, declaration.Name)
		value := e.beginMessage(2)
		e.data = facts.AppendValue(e.data, i)
		e.endMessage(value)
		e.endMessage(entry)
		if facts.OutOfRange>>i&1 == 1 {
			e.writeText(22, declaration.Name)
		}
	}
}

// writeForJournal writes only those fields of a decision that look-back alerts need.
func (e *encoder) writeForJournal(p *risk.Payment, answer *apiv1.CheckResponse) {
	e.writePayment(&risk.Payment{TransactionID: p.TransactionID, Amount: p.Amount, Currency: p.Currency})
	e.writeAnswer(&apiv1.CheckResponse{Advice: answer.Advice, Reasons: answer.Reasons, Size: answer.Size})
}

func (e *encoder) writePayment(p *risk.Payment) {
	start := e.beginMessage(6)
	e.writeText(1, truncate(p.TransactionID))
	e.writeNumber(2, uint64(p.Time))
	e.writeNumber(3, uint64(p.Amount))
	e.writeText(4, p.Currency)
	e.writeText(5, p.MCC)
	e.writeText(6, truncate(e.texts.Text(p.Channel)))
	e.writeText(7, truncate(e.texts.Text(p.Scene)))
	e.writeText(8, p.Country)
	e.writeText(9, p.PayerCountry)
	e.writeFlag(13, p.IsRefund)
	e.endMessage(start)
}

func (e *encoder) writeAnswer(answer *apiv1.CheckResponse) {
	e.maskInputReasons(answer)
	id := answer.DecisionId
	answer.DecisionId = ""
	// An answer in a batch differs only in its one-byte tag, and has a fast encoder.
	batch, tag := wire.RawResponse{Data: e.data}, len(e.data)
	batch.Add(answer)
	e.data = batch.Data
	e.data[tag] = byte(protowire.EncodeTag(8, protowire.BytesType))
	answer.DecisionId = id
}

// maskInputReasons masks the reasons that quote the caller's input, such as an unknown channel.
func (e *encoder) maskInputReasons(answer *apiv1.CheckResponse) {
	for _, reason := range answer.Reasons {
		if reason.Rule == risk.ReasonInput {
			reason.Text, reason.TextZh = e.texts.Text(reason.Text), e.texts.Text(reason.TextZh)
		}
	}
}

// noCounters is faster to compare with than a literal, which would be cleared each time.
var noCounters rules.Velocity

// writeFacts writes the facts that the rules saw about a payment's subjects. The name argument is
// the role or kind of those subjects. Nothing is written if the subjects are not listed and their
// payment counters (facts.Moves) are all zero.
func (e *encoder) writeFacts(name string, facts *rules.SubjectFacts) {
	if !facts.Listed && len(facts.Lists) == 0 && facts.Moves == noCounters {
		return
	}
	start := e.beginMessage(9)
	e.writeText(1, name)
	e.writeFlag(2, facts.Listed)
	e.writeFlag(3, facts.Suspect)
	e.writeFlag(4, facts.Victim)
	e.writeFlag(5, facts.Black)
	e.writeFlag(6, facts.Hint)
	e.writeFlag(7, facts.Watch)
	e.writeNumber(8, uint64(facts.Level))
	if facts.Advice != 0 {
		e.writeText(9, facts.Advice.String())
	}
	for _, code := range facts.Codes {
		e.writeNumber(10, uint64(code))
	}
	for _, list := range facts.Lists {
		e.writeText(31, list)
	}
	e.writeNumber(11, uint64(facts.Reporters))
	e.writeFlag(12, facts.Own)
	e.writeNumber(13, uint64(facts.Confidence))
	e.writeNumber(14, uint64(facts.Origins))
	e.writeFlag(15, facts.Authority)
	if facts.AtMost != 0 { // the strictest advice that the listings permit
		e.writeText(16, facts.AtMost.String())
	}
	counters := &facts.Moves
	e.writeNumbers(17, counters.Count[:])
	e.writeNumbers(18, counters.Amount[:])
	e.writeNumbers(19, counters.Parties[:])
	e.writeNumber(20, uint64(counters.Payments))
	e.writeNumber(21, uint64(counters.Mean))
	e.writeNumber(22, uint64(counters.Spread))
	e.writeNumber(23, uint64(counters.Excess))
	e.writeNumber(24, uint64(counters.StolenCardSigns)) // recent payments that suggest a stolen card
	e.writeNumber(25, uint64(counters.PaidCountToday))
	e.writeNumber(26, uint64(counters.PaidAmountToday))
	if setbacks := &counters.Setbacks; *setbacks != noCounters.Setbacks {
		e.writeNumbers(27, setbacks.DeclinedCount[:])
		e.writeNumbers(28, setbacks.FraudCount[:])
		e.writeNumbers(29, setbacks.RefundCount[:])
		e.writeNumbers(30, setbacks.RefundAmount[:])
	}
	e.endMessage(start)
}

// truncate shortens a text to maxTextBytes bytes, without splitting a character.
func truncate(s string) string {
	if len(s) <= maxTextBytes {
		return s
	}
	end := maxTextBytes
	for end > 0 && s[end]&0xc0 == 0x80 {
		end--
	}
	return s[:end]
}
