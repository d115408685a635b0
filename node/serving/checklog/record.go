package checklog

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// The record of a check is a head, and then an encoded apiv1.Decision without the fields of the head. As protobuf,
// these fields would take 150 bytes more. Earlier releases ignore records of this kind.
//
//	head     1  'c'
//	         1  its Readers
//	        16  id of the answer
//	         4  paymentHash, little-endian
//	         2  phase and purpose
//	         1  number of subjects
//	subject  2  kind and role
//	    varint  number of tokens, with one redundant byte for a name and two for a placeholder
//	token    1  kind, plus hasScope
//	         2  with hasScope: family and length of the scope
//	    varint  epoch
//	        16  the token
const (
	recordKind = 'c'
	hasScope   = 0x80

	idOffset, hashOffset, phaseOffset, purposeOffset, countOffset, subjectsOffset = 2, 18, 22, 23, 24, 25
)

// Readers is the set of features whose settings want a record.
type Readers uint8

// The readers of a record.
const (
	Decisions Readers = 1 << iota // searches and trials
	Journal                       // this package
	// LookUps is the only reader of a check that is no payment. So nothing that reads payments sees it, in any release.
	LookUps
	// Refunds is the only reader of a refund, which may carry its payment's transaction id. Releases up to
	// v0.4.0 skip such a record.
	Refunds
)

// IsFor reports whether a record is that of a check, and is meant for a reader.
func IsFor(reader Readers, record []byte) bool {
	return len(record) >= subjectsOffset && record[0] == recordKind && Readers(record[1])&reader != 0
}

// AppendHead appends the head of a record.
func AppendHead(record []byte, readers Readers, id [16]byte, q *check.Query) []byte {
	record = append(record, recordKind, byte(readers))
	record = append(record, id[:]...)
	record = binary.LittleEndian.AppendUint32(record, paymentHash(q))
	record = append(record, byte(q.Payment.Phase), byte(q.Payment.Purpose), byte(len(q.Subjects)))
	for i := range q.Subjects {
		s := &q.Subjects[i]
		record = append(record, byte(s.Kind), byte(s.Role))
		record = binary.AppendUvarint(record, uint64(len(s.Asked)))
		record = padVarint(record, paddingOf(s))
		for j := range s.Asked {
			record = appendToken(record, &s.Asked[j])
		}
	}
	return record
}

// The marks of a subject are redundant bytes of a varint, which releases up to v0.9.0 read past.
const namePadding, placeholderPadding = 1, 2

func paddingOf(s *check.Subject) int {
	switch {
	case s.IsPlaceholder:
		return placeholderPadding
	case s.IsName:
		return namePadding
	}
	return 0
}

// padVarint lengthens the varint at the end of record, without changing its value.
func padVarint(record []byte, bytes int) []byte {
	const continues = 0x80
	for range bytes {
		record[len(record)-1] |= continues
		record = append(record, 0)
	}
	return record
}

// headSubject is a subject in the head of a record.
type headSubject struct {
	store.NoteSubject
	isName, isPlaceholder bool
}

func appendToken(record []byte, lookup *risk.TokenLookup) []byte {
	if lookup.Scope == (risk.Scope{}) {
		record = append(record, byte(lookup.Kind))
	} else {
		record = append(record, byte(lookup.Kind)|hasScope, byte(lookup.Scope.Family), lookup.Scope.Length)
	}
	record = binary.AppendUvarint(record, uint64(lookup.Epoch))
	return append(record, lookup.Token[:]...)
}

// readSubjects passes on each subject of a record, and after it its tokens. It returns the bytes after the head,
// or nil if the head is malformed.
func readSubjects(record []byte, onSubject func(headSubject), onToken func(risk.TokenLookup)) []byte {
	rest := record[subjectsOffset:]
	for range record[countOffset] {
		tokens, size := binary.Uvarint(rest[min(2, len(rest)):])
		if size <= 0 {
			return nil
		}
		subject := store.NoteSubject{Kind: risk.Kind(rest[0]), Role: risk.Role(rest[1]), Asked: int(tokens)}
		padding := size - protowire.SizeVarint(tokens)
		onSubject(headSubject{subject, padding == namePadding, padding == placeholderPadding})
		rest = rest[2+size:]
		for range tokens {
			var lookup risk.TokenLookup
			if rest = readToken(rest, &lookup); rest == nil {
				return nil
			}
			onToken(lookup)
		}
	}
	return rest
}

func readToken(data []byte, lookup *risk.TokenLookup) (rest []byte) {
	if len(data) < len(lookup.Token) {
		return nil
	}
	lookup.Kind, rest = risk.Kind(data[0]&^hasScope), data[1:]
	if data[0]&hasScope != 0 {
		lookup.Scope, rest = risk.Scope{Family: risk.Family(data[1]), Length: data[2]}, data[3:]
	}
	epoch, size := binary.Uvarint(rest)
	if size <= 0 || len(rest) < size+len(lookup.Token) {
		return nil
	}
	lookup.Epoch, lookup.Token = risk.Epoch(epoch), risk.Token(rest[size:])
	return rest[size+len(lookup.Token):]
}
