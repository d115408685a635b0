package trials

import (
	"bytes"
	"encoding/binary"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// packedCheck is a check with the data that a trial needs besides the payment's definition.
type packedCheck = payment.Check[checkDetails]

type checkDetails struct {
	marks
	decision   uint32 // see decisionNumber
	parties    uint32 // their address; set by readCheck
	channel    uint8  // index in channelNames
	payeeGroup uint8  // see the function payeeGroup
}

// packedLog holds checks and outcomes in memory, in about 20 bytes each and 5 more for each identifier.
// Each record links to the previous record of its order. An address is an offset, and zero means none.
//
//	check:   previous, 0, parties, traits, decision, payee group, time, payment time, amount
//	outcome: previous, result, decision, time
//	parties: count, and for each identifier its epoch, kind, role and 32 bits of its hash
type packedLog struct {
	chunks [][]byte

	// Times and epochs are stored relative to those of the first check.
	baseMs    int64
	baseEpoch uint32

	traits       []traits
	traitIndexes map[traits]uint32
	lastTraits   uint32

	buffer []byte
}

// traits holds the fields of a check that have few distinct values, so each combination is stored once.
type traits struct {
	currency string
	marks
	phase                                          risk.Phase
	purpose                                        risk.Purpose
	advice                                         risk.Advice
	channel                                        uint8
	hasID, hasTime, isRefund, isPast, isAboveLimit bool
}

const (
	chunkBytes     = 1 << 16
	maxRecordBytes = 64  // of a check or an outcome
	maxIdentifiers = 255 // their count is one byte
	traitsBytes    = 160 // in the slice and the map, with spare capacity
)

func (l *packedLog) sizeBytes() int { return len(l.chunks)*chunkBytes + len(l.traits)*traitsBytes }

// reserve makes room for size bytes in the last chunk, and returns that chunk and the address of its end.
func (l *packedLog) reserve(size int) (chunk []byte, address uint32) {
	last := len(l.chunks) - 1
	if last < 0 || len(l.chunks[last])+size > chunkBytes {
		l.chunks = append(l.chunks, make([]byte, 1, chunkBytes)) // the first byte keeps address 0 unused
		last++
	}
	return l.chunks[last], uint32(last*chunkBytes + len(l.chunks[last]))
}

func (l *packedLog) commit(chunk []byte) { l.chunks[len(l.chunks)-1] = chunk }

// appendLink stores an address as its distance from the record, which is usually short.
func appendLink(b []byte, from, to uint32) []byte {
	if to == 0 {
		return append(b, 0)
	}
	return binary.AppendUvarint(b, uint64(from-to))
}

// addCheck appends a check and returns its address.
func (l *packedLog) addCheck(previous uint32, c *packedCheck) uint32 {
	if l.chunks == nil {
		l.baseMs, l.baseEpoch = c.AtMs, c.Parties.Payee().Epoch
		l.traits, l.traitIndexes = []traits{{}}, map[traits]uint32{}
	}
	parties := l.addParties(previous, c.Parties)
	b, address := l.reserve(maxRecordBytes)
	b = appendLink(b, address, previous)
	b = append(b, byte(outcome.None))
	b = appendLink(b, address, parties)
	b = binary.AppendUvarint(b, uint64(l.internTraits(c)))
	b = binary.LittleEndian.AppendUint32(b, c.Source.decision)
	b = append(b, c.Source.payeeGroup)
	b = binary.AppendVarint(b, c.AtMs-l.baseMs)
	if c.TimeMs != 0 {
		b = binary.AppendVarint(b, c.TimeMs-c.AtMs)
	}
	l.commit(binary.AppendUvarint(b, uint64(c.Amount)))
	return address
}

// addParties returns the address of the parties. It reuses those of the previous check if they are equal.
func (l *packedLog) addParties(previous uint32, parties payment.Parties) uint32 {
	parties = parties[:min(len(parties), maxIdentifiers)]
	b := append(l.buffer[:0], byte(len(parties)))
	for _, id := range parties {
		b = binary.AppendUvarint(b, uint64(id.Epoch^l.baseEpoch)*kindsAndRoles+uint64(id.Kind)*roles+uint64(id.Role))
		b = binary.LittleEndian.AppendUint32(b, uint32(id.Hash*hashMultiplier>>32))
	}
	l.buffer = b
	if previous != 0 {
		if r := l.record(previous); r.isCheck() {
			if address := r.link(); bytes.HasPrefix(l.bytesAt(address), b) {
				return address
			}
		}
	}
	chunk, address := l.reserve(len(b))
	l.commit(append(chunk, b...))
	return address
}

const (
	roles         = uint64(risk.Roles)
	kindsAndRoles = uint64(risk.Kinds) * roles
)

func (l *packedLog) internTraits(c *packedCheck) uint32 {
	t := traits{
		currency: c.Currency, marks: c.Source.marks, phase: c.Phase, purpose: c.Purpose, advice: c.Advice, channel: c.Source.channel,
		hasID: c.TransactionID != "", hasTime: c.TimeMs != 0, isRefund: c.IsRefund, isPast: c.IsPast, isAboveLimit: c.IsAboveLimit,
	}
	if t == l.traits[l.lastTraits] {
		return l.lastTraits
	}
	index, ok := l.traitIndexes[t]
	if !ok {
		index = uint32(len(l.traits))
		l.traits = append(l.traits, t)
		l.traitIndexes[t] = index
	}
	l.lastTraits = index
	return index
}

// addOutcome appends an outcome, whose result must not be None, and returns its address.
func (l *packedLog) addOutcome(previous uint32, o packedOutcome) uint32 {
	b, address := l.reserve(maxRecordBytes)
	b = appendLink(b, address, previous)
	b = append(b, byte(o.Result))
	b = binary.LittleEndian.AppendUint32(b, o.decision)
	l.commit(binary.AppendVarint(b, o.AtMs-l.baseMs))
	return address
}

type packedOutcome struct {
	payment.Outcome
	decision uint32 // see decisionNumber
}

func (l *packedLog) bytesAt(address uint32) []byte {
	return l.chunks[address/chunkBytes][address%chunkBytes:]
}

// record reads the fields that checks and outcomes have in common.
func (l *packedLog) record(address uint32) recordReader {
	r := recordReader{data: l.bytesAt(address), address: address}
	r.previous = r.link()
	r.result = outcome.Result(r.uint8())
	return r
}

// readCheck overwrites c, apart from its parties and outcomes.
func (l *packedLog) readCheck(r *recordReader, c *packedCheck) {
	parties := r.link()
	t := &l.traits[r.uvarint()]
	c.Source = checkDetails{marks: t.marks, channel: t.channel, parties: parties, decision: r.uint32(), payeeGroup: r.uint8()}
	c.Currency, c.Phase, c.Purpose, c.IsRefund = t.currency, t.phase, t.purpose, t.isRefund
	c.Advice, c.IsAboveLimit, c.IsPast = t.advice, t.isAboveLimit, t.isPast
	c.TransactionID, c.TimeMs = "", 0
	if t.hasID {
		c.TransactionID = "id" // any text will do, because each order is grouped separately
	}
	c.AtMs = l.baseMs + r.varint()
	if t.hasTime {
		c.TimeMs = c.AtMs + r.varint()
	}
	c.Amount = int64(r.uvarint())
}

func (l *packedLog) appendParties(parties payment.Parties, address uint32) payment.Parties {
	r := recordReader{data: l.bytesAt(address)}
	for range r.uint8() {
		n := r.uvarint()
		parties = append(parties, payment.Identifier{
			Epoch: uint32(n/kindsAndRoles) ^ l.baseEpoch,
			Kind:  risk.Kind(n % kindsAndRoles / roles),
			Role:  risk.Role(n % roles),
			Hash:  uint64(r.uint32()),
		})
	}
	return parties
}

func (l *packedLog) readOutcome(r *recordReader) packedOutcome {
	decision := r.uint32()
	return packedOutcome{payment.Outcome{Result: r.result, AtMs: l.baseMs + r.varint()}, decision}
}

// recordReader reads the fields of one record in turn.
type recordReader struct {
	data              []byte
	offset            int
	address, previous uint32
	result            outcome.Result
}

func (r *recordReader) isCheck() bool { return r.result == outcome.None }

func (r *recordReader) uint8() uint8 {
	r.offset++
	return r.data[r.offset-1]
}

func (r *recordReader) uint32() uint32 {
	r.offset += 4
	return binary.LittleEndian.Uint32(r.data[r.offset-4:])
}

func (r *recordReader) uvarint() uint64 {
	value, size := binary.Uvarint(r.data[r.offset:])
	r.offset += size
	return value
}

func (r *recordReader) varint() int64 {
	value, size := binary.Varint(r.data[r.offset:])
	r.offset += size
	return value
}

func (r *recordReader) link() uint32 {
	if distance := uint32(r.uvarint()); distance != 0 {
		return r.address - distance
	}
	return 0
}
