package decisions

import (
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// encoder writes an apiv1.Decision in the protobuf wire format. It is hand-written because encoding
// with the generated code would take longer than checking the payment. The field numbers come from
// decisions.proto, check.proto and common.proto.
type encoder struct{ data []byte }

// maxTextBytes is the maximum stored length of a caller's string. Longer strings are truncated,
// because payments are stored for months.
const maxTextBytes = risk.MaxNameBytes

// beginMessage starts a nested message and returns its position. It reserves three bytes for
// endMessage to fill in the length, which limits a message to 2 MiB.
func (e *encoder) beginMessage(field protowire.Number) (start int) {
	e.data = protowire.AppendTag(e.data, field, protowire.BytesType)
	e.data = append(e.data, 0x80, 0x80, 0)
	return len(e.data)
}

func (e *encoder) endMessage(start int) {
	n := len(e.data) - start
	e.data[start-3], e.data[start-2], e.data[start-1] = byte(n)|0x80, byte(n>>7)|0x80, byte(n>>14)
}

func (e *encoder) writeText(field protowire.Number, s string) {
	if s == "" {
		return
	}
	e.data = protowire.AppendTag(e.data, field, protowire.BytesType)
	e.data = protowire.AppendString(e.data, s)
}

func (e *encoder) writeNumber(field protowire.Number, n uint64) {
	if n == 0 {
		return
	}
	e.data = protowire.AppendTag(e.data, field, protowire.VarintType)
	e.data = protowire.AppendVarint(e.data, n)
}

func (e *encoder) writeFlag(field protowire.Number, value bool) {
	if value {
		e.writeNumber(field, 1)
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
		e.data = protowire.AppendVarint(e.data, uint64(n))
	}
	e.endMessage(start)
}

// writeDecision writes a decision. It omits the fields id, at_ms and node, which a reader can
// derive.
func (e *encoder) writeDecision(caller *identity.Identity, q *check.Query, answer *apiv1.CheckResponse) {
	e.writeText(3, caller.Institution)
	e.writeText(4, caller.Name)
	facts := q.Facts()
	e.writePayment(&facts.Payment)
	for i := range q.Subjects {
		e.writeSubject(&q.Subjects[i])
	}
	e.writeAnswer(answer)
	e.writeText(11, facts.Payment.Products)
	e.writeFlag(12, facts.Payment.ProductsInUse)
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
}

func (e *encoder) writePayment(p *risk.Payment) {
	start := e.beginMessage(6)
	e.writeText(1, truncate(p.TransactionID))
	e.writeNumber(2, uint64(p.Time))
	e.writeNumber(3, uint64(p.Amount))
	e.writeText(4, p.Currency)
	e.writeText(5, p.MCC)
	e.writeText(6, truncate(p.Channel))
	e.writeText(7, truncate(p.Scene))
	e.writeText(8, p.Country)
	e.writeText(9, p.PayerCountry)
	e.writeText(10, p.Phase.String())
	e.writeText(11, p.Purpose.String())
	e.endMessage(start)
}

func (e *encoder) writeSubject(s *check.Subject) {
	start := e.beginMessage(7)
	e.writeText(1, s.Kind.String())
	e.writeText(2, s.Role.String())
	for i := range s.Asked { // Asked lists the subject's hashed identifiers
		e.writeToken(s.Kind, &s.Asked[i])
	}
	e.endMessage(start)
}

func (e *encoder) writeToken(kind risk.Kind, lookup *risk.TokenLookup) {
	start := e.beginMessage(4)
	if lookup.Kind != kind {
		e.writeText(1, lookup.Kind.String())
	}
	if lookup.Scope != (risk.Scope{}) {
		scope := e.beginMessage(2)
		e.writeNumber(1, uint64(lookup.Scope.Family))
		e.writeNumber(2, uint64(lookup.Scope.Length))
		e.endMessage(scope)
	}
	e.writeNumber(3, uint64(lookup.Epoch))
	e.data = protowire.AppendTag(e.data, 4, protowire.BytesType)
	e.data = protowire.AppendBytes(e.data, lookup.Token[:])
	e.endMessage(start)
}

func (e *encoder) writeAnswer(answer *apiv1.CheckResponse) {
	size := answer.SizeVT()
	e.data = protowire.AppendTag(e.data, 8, protowire.BytesType)
	e.data = protowire.AppendVarint(e.data, uint64(size))
	start := len(e.data)
	for cap(e.data) < start+size {
		e.data = append(e.data[:cap(e.data)], 0)
	}
	e.data = e.data[:start+size]
	_, _ = answer.MarshalToSizedBufferVT(e.data[start:]) // the buffer is large enough, so this cannot fail
}

// writeFacts writes the facts that the rules saw about a payment's subjects. The name argument is
// the role or kind of those subjects. Nothing is written if the subjects are not listed and their
// payment counters (facts.Moves) are all zero.
func (e *encoder) writeFacts(name string, facts *rules.SubjectFacts) {
	if !facts.Listed && facts.Moves == (rules.Velocity{}) {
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
