package store

import (
	"encoding/binary"
	"errors"
	"iter"

	"github.com/risknet/risknet/risk"
)

// PaymentNote is the journal's record of an answered check. It contains tokens, never plain
// identifiers, and only the payment details that an alert needs.
type PaymentNote struct {
	ID          uint64   // number in the journal
	Check       [16]byte // id of a logged check; stored only if there is no PaymentKey
	At          int64    // time of the answer, in milliseconds since 1970
	Transaction string   // the institution's transaction id
	Amount      int64
	Currency    string
	Phase       risk.Phase
	Purpose     risk.Purpose
	Advice      risk.Advice // advice returned by the check

	Subjects []NoteSubject
	Asked    []risk.TokenLookup // tokens of all subjects, in the order of the subjects

	// Told holds the listings that the institution has been notified of for this payment, in the
	// check's answer or in later alerts. Size is the ledger size at that time, so only later
	// changes can cause an alert.
	Told []NotifiedListing
	Size uint64

	// Since is the smallest ledger size at which any of the subjects was looked up. The institution
	// may be unaware of later changes. Since is set when the note is written, but is not stored.
	Since uint64

	// Unenforced is set if the institution was told not to act on Advice. Only the log of checks stores it.
	Unenforced bool
}

// NoteSubject is one subject of a payment, with the number of its tokens.
type NoteSubject struct {
	Kind  risk.Kind
	Role  risk.Role
	Asked int // number of its entries in PaymentNote.Asked
}

// NotifiedListing holds the details of a listing that were last sent to the institution.
type NotifiedListing struct {
	Listing risk.ListingID
	Subject uint8
	Advice  risk.Advice
	Level   risk.Level
	List    risk.List
	Code    uint16
	Expires int64
}

// keys returns the distinct tokens of the check.
func (n *PaymentNote) keys() iter.Seq[Key] {
	return func(yield func(Key) bool) {
		for i := range n.Asked {
			k := Key{n.Asked[i].Kind, n.Asked[i].Token}
			if !n.occursBefore(i, k) && !yield(k) {
				return
			}
		}
	}
}

func (n *PaymentNote) occursBefore(i int, k Key) bool {
	for _, a := range n.Asked[:i] {
		if a.Kind == k.Kind && a.Token == k.Token {
			return true
		}
	}
	return false
}

// cost returns the number of bytes that a note counts toward the size limit. It does not depend on
// Told.
func (n *PaymentNote) cost() int64 {
	return int64(96 + len(n.Transaction) + 4*len(n.Subjects) + (26+24+20)*len(n.Asked))
}

// A note of version 2 ends with its Check. Earlier releases cannot read it, so it is used only where needed.
const noteVersion, noteWithCheckVersion = 1, 2

// encode encodes a note without its id.
func (n *PaymentNote) encode() []byte {
	dst := append(make([]byte, 0, 64+len(n.Transaction)+24*len(n.Asked)+32*len(n.Told)), noteVersion)
	dst = binary.AppendVarint(dst, n.At)
	dst = appendUvarintString(dst, n.Transaction)
	dst = appendUvarintString(binary.AppendVarint(dst, n.Amount), n.Currency)
	dst = append(dst, uint8(n.Phase), uint8(n.Purpose), uint8(n.Advice))
	dst = binary.AppendUvarint(dst, uint64(len(n.Subjects)))
	for _, s := range n.Subjects {
		dst = binary.AppendUvarint(append(dst, uint8(s.Kind), uint8(s.Role)), uint64(s.Asked))
	}
	dst = binary.AppendUvarint(dst, uint64(len(n.Asked)))
	for i := range n.Asked {
		a := &n.Asked[i]
		dst = append(dst, uint8(a.Kind), uint8(a.Scope.Family), a.Scope.Length)
		dst = append(binary.AppendUvarint(dst, uint64(a.Epoch)), a.Token[:]...)
	}
	dst = binary.AppendUvarint(dst, uint64(len(n.Told)))
	for _, t := range n.Told {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, t.Listing.Leaf), uint64(t.Listing.Item))
		dst = append(dst, t.Subject, uint8(t.Advice), uint8(t.Level), uint8(t.List))
		dst = binary.AppendVarint(binary.AppendUvarint(dst, uint64(t.Code)), t.Expires)
	}
	dst = binary.AppendUvarint(dst, n.Size)
	if n.Check != [16]byte{} && n.paymentKey() == nil {
		dst[0] = noteWithCheckVersion
		dst = append(dst, n.Check[:]...)
	}
	return dst
}

func appendUvarintString(dst []byte, text string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

var errNote = errors.New("invalid encoding")

func decodeNote(raw []byte) (*PaymentNote, error) {
	r := &noteReader{rest: raw}
	version := r.byte()
	if version != noteVersion && version != noteWithCheckVersion {
		return nil, errNote
	}
	n := &PaymentNote{At: r.readVarint(), Transaction: r.text(), Amount: r.readVarint(), Currency: r.text(),
		Phase: risk.Phase(r.byte()), Purpose: risk.Purpose(r.byte()), Advice: risk.Advice(r.byte())}
	n.Subjects = make([]NoteSubject, r.count(risk.MaxSubjects))
	total := 0
	for i := range n.Subjects {
		n.Subjects[i] = NoteSubject{risk.Kind(r.byte()), risk.Role(r.byte()), r.count(risk.MaxTokenLookups)}
		total += n.Subjects[i].Asked
	}
	n.Asked = make([]risk.TokenLookup, r.count(risk.MaxTokenLookups))
	for i := range n.Asked {
		n.Asked[i] = risk.TokenLookup{Kind: risk.Kind(r.byte()), Scope: risk.Scope{Family: risk.Family(r.byte()), Length: r.byte()},
			Epoch: risk.Epoch(r.readUvarint()), Token: risk.Token(r.take(16))}
	}
	n.Told = make([]NotifiedListing, r.count(len(r.rest)))
	for i := range n.Told {
		n.Told[i] = NotifiedListing{Listing: risk.ListingID{Leaf: r.readUvarint(), Item: uint16(r.readUvarint())}, Subject: r.byte(),
			Advice: risk.Advice(r.byte()), Level: risk.Level(r.byte()), List: risk.List(r.byte()),
			Code: uint16(r.readUvarint()), Expires: r.readVarint()}
	}
	n.Size = r.readUvarint()
	if version == noteWithCheckVersion {
		n.Check = [16]byte(r.take(len(n.Check)))
	}
	if r.hasFailed || len(r.rest) > 0 || total != len(n.Asked) {
		return nil, errNote
	}
	return n, nil
}

// noteReader decodes a note. After the first error, it returns only zeros.
type noteReader struct {
	rest      []byte
	hasFailed bool
}

func (r *noteReader) take(n int) []byte {
	if n > len(r.rest) {
		r.hasFailed, r.rest = true, nil
		return make([]byte, min(n, 16))
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *noteReader) byte() uint8  { return r.take(1)[0] }
func (r *noteReader) text() string { return string(r.take(r.count(len(r.rest)))) }

func (r *noteReader) readUvarint() uint64 {
	v, n := binary.Uvarint(r.rest)
	r.take(r.length(n))
	return v
}

func (r *noteReader) readVarint() int64 {
	v, n := binary.Varint(r.rest)
	r.take(r.length(n))
	return v
}

// length returns n, the length of a varint. If n <= 0, it records an error and returns 0.
func (r *noteReader) length(n int) int {
	if n <= 0 {
		r.hasFailed, r.rest = true, nil
		return 0
	}
	return n
}

func (r *noteReader) count(limit int) int {
	n := r.readUvarint()
	if n > uint64(limit) {
		r.hasFailed, r.rest = true, nil
		return 0
	}
	return int(n)
}
