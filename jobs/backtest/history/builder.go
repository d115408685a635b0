package history

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Builder collects payments in any order.
type Builder struct {
	history        History
	idsByToken     map[risk.Token]ID
	detailIndexes  map[risk.Payment]uint32
	factIndexes    map[risk.Fact]uint32
	transactionIDs strings.Builder
	firstExtra     int // of the next payment
}

// NewBuilder returns a builder without payments.
func NewBuilder() *Builder {
	return &Builder{
		history:       History{fields: map[string]bool{}, payeeNames: map[ID]string{}, refundDetails: map[uint32]uint32{}},
		idsByToken:    map[risk.Token]ID{},
		detailIndexes: map[risk.Payment]uint32{},
		factIndexes:   map[risk.Fact]uint32{},
	}
}

// An address and a domain need a scope to be counted and listed. Each stands only for itself.
var scopes = map[risk.Kind]risk.Scope{
	risk.KindIP:     {Family: risk.FamilyIPv4, Length: 32},
	risk.KindDomain: {Family: risk.FamilyDomain, Length: 2},
}

// Identify returns the ID of an identifier, which may be any text.
func (b *Builder) Identify(kind risk.Kind, text string) ID {
	sum := sha256.Sum256(append([]byte{byte(kind)}, text...))
	hash := risk.Token(sum[:])
	if id, isKnown := b.idsByToken[hash]; isKnown {
		return id
	}
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		number = uint64(binary.BigEndian.Uint32(sum[len(hash):]))
	}
	id := ID(len(b.history.Identifiers))
	lookup := risk.TokenLookup{Kind: kind, Scope: scopes[kind], Epoch: 1, Token: hash}
	b.history.Identifiers = append(b.history.Identifiers, Identifier{Lookup: lookup, IsName: token.Weak(kind, text), number: uint32(number)})
	b.idsByToken[hash] = id
	return id
}

// addSubject adds a further identifier to the next payment.
func (b *Builder) addSubject(role risk.Role, id ID) {
	b.history.extras = append(b.history.extras, extra{id, role})
}

// addFact adds an own fact to the next payment.
func (b *Builder) addFact(fact risk.Fact) {
	index, isKnown := b.factIndexes[fact]
	if !isKnown {
		fact.Value = strings.Clone(fact.Value) // or it would keep its whole line
		index = uint32(len(b.history.facts))
		b.history.facts = append(b.history.facts, fact)
		b.factIndexes[fact] = index
		b.history.fields[risk.FactPrefix+fact.Name] = true
	}
	b.history.extras = append(b.history.extras, extra{index: index})
}

// Add adds a payment, or a refund if details say so. Its time and amount are those of p, and not those of details.
func (b *Builder) Add(p Payment, details risk.Payment) {
	h := &b.history
	p.idStart, p.idLength = b.transactionIDs.Len(), uint16(len(details.TransactionID))
	b.transactionIDs.WriteString(details.TransactionID)
	details.TransactionID = ""
	p.details = b.indexOf(details)
	p.extraStart, p.extraCount = b.firstExtra, uint16(len(h.extras)-b.firstExtra)
	b.firstExtra = len(h.extras)
	p.PayerNumber = b.payerNumber(&p)
	if details.IsRefund {
		h.Refunds = append(h.Refunds, p)
		return
	}
	h.Payments = append(h.Payments, p)
}

func (b *Builder) indexOf(details risk.Payment) uint32 {
	index, isKnown := b.detailIndexes[details]
	if !isKnown {
		index = uint32(len(b.history.details))
		b.history.details = append(b.history.details, details)
		b.detailIndexes[details] = index
	}
	return index
}

// payerNumber falls back to another identifier than the payee's, and then to the time.
func (b *Builder) payerNumber(p *Payment) uint32 {
	h := &b.history
	if p.Payer != None {
		return h.Identifiers[p.Payer].number
	}
	for _, e := range h.extras[p.extraStart:] {
		if e.role == risk.RoleOther {
			return h.Identifiers[e.index].number
		}
	}
	return uint32(uint64(p.At) * 0x9e3779b97f4a7c15 >> 32)
}

// Build returns the history. The builder cannot be used again.
func (b *Builder) Build() *History {
	h := b.history
	h.transactionIDs = b.transactionIDs.String()
	*b = Builder{}
	var roles [risk.Roles]bool
	for i := range h.Payments {
		p := &h.Payments[i]
		h.Subjects(p, func(role risk.Role, _ ID) { roles[role] = true })
	}
	h.fields[fieldAmount] = h.fields[fieldAmount] || slices.ContainsFunc(h.Payments, func(p Payment) bool { return p.Amount != 0 })
	for role, isPresent := range roles {
		h.fields[risk.Role(role).String()] = isPresent
	}
	for i := range h.Identifiers {
		h.fields[h.Identifiers[i].Lookup.Kind.String()] = true
	}
	slices.SortFunc(h.Payments, h.compare)
	slices.SortFunc(h.Refunds, h.compare)
	return &h
}

// compare orders payments by time. Those of one moment are ordered by their content, so that the order
// of the rows makes no difference. Transaction ids come first, and in the order of numbers.
func (h *History) compare(a, b Payment) int {
	if a.At != b.At {
		return cmp.Compare(a.At, b.At)
	}
	return cmp.Or(
		cmp.Compare(a.idLength, b.idLength),
		strings.Compare(h.TransactionID(&a), h.TransactionID(&b)),
		bytes.Compare(h.tokenOf(a.Payer), h.tokenOf(b.Payer)),
		bytes.Compare(h.tokenOf(a.Payee), h.tokenOf(b.Payee)),
		cmp.Compare(a.Amount, b.Amount),
		cmp.Compare(a.Label, b.Label),
		cmp.Compare(a.steps, b.steps),
	)
}

func (h *History) tokenOf(id ID) []byte {
	if id == None {
		return nil
	}
	return h.Identifiers[id].Lookup.Token[:]
}
