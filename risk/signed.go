package risk

import (
	"crypto/ed25519"
	"crypto/rand"
)

// Signed is a command in the form that nodes exchange. It consists of the header, one signature
// over the header for each signer, and the bodies of the command's items. Its encoding is
//
//	u8 version=1 | u32 header | u8 signatures { 64 } | u16 bodies { u32 body }
//
// Each body is encoded by [Body.AppendTo]. An erased body has no bytes.
type Signed struct {
	Header     []byte
	Signatures [][]byte
	Bodies     []Body
}

// ID returns the id of the command.
func (s *Signed) ID() Hash { return CommandID(s.Header) }

// SigningBytes returns the bytes to sign: a domain separation prefix followed by the header.
func SigningBytes(header []byte) []byte {
	return append([]byte(domainCommand), header...)
}

// Sign encodes the command and signs it with each key. The keys must be in the order of the
// command's signers.
func Sign(c *Command, bodies []Body, keys ...ed25519.PrivateKey) (*Signed, error) {
	header, err := c.Encode()
	if err != nil {
		return nil, err
	}
	if len(keys) != len(c.Signers) {
		return nil, refuse(BadSignature, "signers", "the command has %d signers, but %d keys were provided", len(c.Signers), len(keys))
	}
	s := &Signed{Header: header, Bodies: bodies}
	for _, key := range keys {
		s.Signatures = append(s.Signatures, ed25519.Sign(key, SigningBytes(header)))
	}
	return s, nil
}

// NewBody returns a body with this data and a random salt. Because of the salt, the commitment
// reveals nothing about the data once the body is destroyed. Nil data yields an empty body.
func NewBody(data []byte) Body {
	if data == nil {
		data = []byte{}
	}
	b := Body{Data: data}
	_, _ = rand.Read(b.Salt[:]) // never fails since Go 1.24
	return b
}

// Encode returns the encoding of the signed command.
func (s *Signed) Encode() []byte { return s.appendTo(make([]byte, 0, s.size())) }

func (s *Signed) size() int {
	n := 8 + len(s.Header) + ed25519.SignatureSize*len(s.Signatures)
	for i := range s.Bodies {
		n += 20 + len(s.Bodies[i].Data)
	}
	return n
}

func (s *Signed) appendTo(dst []byte) []byte {
	return s.appendWithoutVersion(append(dst, codecVersion))
}

// appendWithoutVersion appends the encoding without its version byte.
func (s *Signed) appendWithoutVersion(dst []byte) []byte {
	return appendBodies(appendSignedHeader(dst, s.Header, s.Signatures), s.Bodies)
}

func appendSignedHeader(dst, header []byte, signatures [][]byte) []byte {
	dst = append(putBytesWithU32Length(dst, header), uint8(len(signatures)))
	for _, sig := range signatures {
		dst = append(dst, sig...)
	}
	return dst
}

// entryOverheadBytes is the number of bytes that an [Entry] adds to its signed command.
const entryOverheadBytes = 24

// DecodeSigned decodes a signed command. It does not decode the header.
func DecodeSigned(data []byte) (*Signed, error) {
	if limit := MaxEntryBytes - entryOverheadBytes; len(data) > limit {
		return nil, refuse(Malformed, "command", "is %d bytes including its bodies; at most %d are allowed, so send fewer items", len(data), limit)
	}
	r := readerOf("command", data)
	r.version()
	s := readSigned(r)
	if err := r.done(); err != nil {
		return nil, err
	}
	return s, nil
}

func readSigned(r *reader) *Signed {
	s := &Signed{}
	s.Header, s.Signatures = readSignedHeader(r)
	s.Bodies = readBodies(r)
	return s
}

func readSignedHeader(r *reader) ([]byte, [][]byte) {
	header := r.bytesWithU32Length(MaxHeaderBytes)
	count := int(r.u8())
	if count > MaxSigners {
		r.fail("has %d signatures; at most %d are allowed", count, MaxSigners)
		return nil, nil
	}
	signatures := make([][]byte, count)
	for i := range signatures {
		signatures[i] = r.take(ed25519.SignatureSize)
	}
	return header, signatures
}

// Entry is a signed command in the raft log, with the leader's timestamp. Proposer is always the
// leader, rather than the node that received the command from its author. Node records contain
// institution names, so recording the author's node would reveal the institution behind the
// author's pseudonym. The encoding is
//
//	u8 version=1 | i64 at | proposer 16 | signed, without its version byte
type Entry struct {
	At       int64
	Proposer ID
	Signed   *Signed
}

// Encode returns the encoding of the entry.
func (e *Entry) Encode() []byte {
	dst := append(make([]byte, 0, 32+e.Signed.size()), codecVersion)
	dst = append(putI64(dst, e.At), e.Proposer[:]...)
	return e.Signed.appendWithoutVersion(dst)
}

// DecodeEntry decodes an entry. It accepts only the canonical encoding.
func DecodeEntry(data []byte) (*Entry, error) {
	if len(data) > MaxEntryBytes {
		return nil, refuse(Malformed, "entry", "has %d bytes; at most %d are allowed", len(data), MaxEntryBytes)
	}
	r := readerOf("entry", data)
	r.version()
	e := &Entry{At: r.i64(), Proposer: r.id(), Signed: readSigned(r)}
	if err := r.done(); err != nil {
		return nil, err
	}
	return e, nil
}
