package token

import (
	"bytes"
	"crypto/sha256"
	"encoding"
	"encoding/binary"
	"hash"

	"github.com/risknet/risknet/risk"
)

// short is a quicker HMAC for values that fit into one block of SHA-256, as nearly all do. It
// prepares both blocks of the HMAC itself, and starts from stored states that have hashed the key.
// The ordinary way copies half-full blocks and states several times, which takes half of its time.
//
// A state is the encoding of SHA-256 by the library: four bytes, and then the eight words of the
// hash. The library does not guarantee this format. So newShort compares one result with the
// ordinary way, and short is only used if they agree.
type short struct {
	digest       hash.Hash
	from         encoding.BinaryUnmarshaler
	to           encoding.BinaryAppender
	inner, outer []byte // states after the key
	now          []byte // the present state
	block        [sha256.BlockSize]byte
}

const (
	head     = 4 // version, kind and length
	lengthAt = sha256.BlockSize - 8
	// maxShort is the maximum size of a value. The block also has the byte that ends a message, and
	// its length.
	maxShort = lengthAt - 1 - head
	// The position of the hash in an encoded state.
	wordsFrom, wordsTo = 4, 4 + sha256.Size
)

// newShort returns nil if the result differs from the HMAC with the same key.
func newShort(secret [32]byte, mac hash.Hash) *short {
	s := &short{digest: sha256.New()}
	var ok, can bool
	s.from, ok = s.digest.(encoding.BinaryUnmarshaler)
	if s.to, can = s.digest.(encoding.BinaryAppender); !ok || !can {
		return nil
	}
	s.inner, s.outer = s.keyed(secret, 0x36), s.keyed(secret, 0x5c)
	if len(s.inner) < wordsTo || len(s.outer) < wordsTo {
		return nil
	}
	for _, probe := range []string{"", "probe", string(bytes.Repeat([]byte{0xa5}, maxShort))} {
		writeHead(&s.block, risk.KindDevice, len(probe))
		copy(s.block[head:], probe)
		got := s.token(head + len(probe))
		mac.Reset()
		mac.Write(append([]byte{Version, byte(risk.KindDevice), 0, byte(len(probe))}, probe...))
		if !bytes.Equal(got[:], mac.Sum(nil)[:len(got)]) {
			s = nil
			break
		}
	}
	mac.Reset()
	return s
}

// keyed returns the state after the block with the key (RFC 2104).
func (s *short) keyed(secret [32]byte, pad byte) []byte {
	copy(s.block[:], secret[:])
	clear(s.block[len(secret):])
	for i := range s.block {
		s.block[i] ^= pad
	}
	s.digest.Reset()
	s.digest.Write(s.block[:])
	clear(s.block[:])
	state, err := s.to.AppendBinary(nil)
	if err != nil {
		return nil
	}
	return state
}

// writeHead writes the bytes before the value.
func writeHead(block *[sha256.BlockSize]byte, kind risk.Kind, length int) {
	block[0], block[1], block[2], block[3] = Version, byte(kind), 0, byte(length)
}

// bitsWithKey returns the length of a message that has n bytes after the key's block.
func bitsWithKey(n int) uint32 { return uint32(sha256.BlockSize+n) * 8 }

// token computes the token for the first n bytes of the block, and then overwrites them.
func (s *short) token(n int) risk.Token {
	s.hash(s.inner, n)
	copy(s.block[:], s.now[wordsFrom:wordsTo])
	s.hash(s.outer, sha256.Size)
	clear(s.block[:])
	return risk.Token(s.now[wordsFrom:])
}

// hash computes the hash of a message that ends with the first n bytes of the block. The state has
// hashed the first block of the message.
func (s *short) hash(state []byte, n int) {
	s.block[n] = endMarker
	clear(s.block[n+1 : lengthAt])
	binary.BigEndian.PutUint64(s.block[lengthAt:], uint64(bitsWithKey(n)))
	_ = s.from.UnmarshalBinary(state) // cannot fail, because the library has encoded this state
	s.digest.Write(s.block[:])
	s.now, _ = s.to.AppendBinary(s.now[:0])
}
