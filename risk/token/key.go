package token

import (
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"sync"

	"github.com/risknet/risknet/risk"
)

// Key is the secret for the tokens of one epoch. The network only has its commitment. The node of a
// member gets the key on admission, and passes it to its own clients. When a Key is printed, only
// the epoch appears.
type Key struct {
	Epoch risk.Epoch

	// This is a function to keep the secret out of logs. If a Key is in an
	// unexported field of another struct, fmt cannot call its Format method, and would
	// print the bytes of an array, and with some verbs also those behind a pointer.
	secret func() [32]byte
}

// NewKey returns the key of an epoch. The secret has 32 random bytes.
func NewKey(epoch risk.Epoch, secret [32]byte) Key {
	return Key{Epoch: epoch, secret: func() [32]byte { return secret }}
}

// Secret returns the 32 bytes. Only a node may use it, to store the key and to pass it to its own
// clients. All other code passes the Key.
func (k Key) Secret() [32]byte {
	if k.secret == nil {
		return [32]byte{}
	}
	return k.secret()
}

func (k Key) String() string { return fmt.Sprintf("token key of epoch %d (withheld)", k.Epoch) }

// Format prints the key without its secret, for each verb.
func (k Key) Format(f fmt.State, _ rune) { io.WriteString(f, k.String()) }

// LogValue returns a text without the secret.
func (k Key) LogValue() slog.Value { return slog.StringValue(k.String()) }

// Hasher computes the tokens of one epoch. Any number of goroutines can use it. After the first
// calls, it allocates nothing.
//
// A token is the first 16 bytes of HMAC-SHA256(key, version ‖ kind ‖ length ‖ value) (RFC 2104).
// [Version] and the kind have one byte each, and the length of the value has two bytes, big-endian.
type Hasher struct {
	epoch  risk.Epoch
	states sync.Pool // has *state
	// cipher encrypts the tokens of earlier keys; see former.go.
	cipher func() cipher.Block
}

// state is an HMAC that has already hashed its key. That takes two thirds of the time for a short
// value, and Reset does not repeat it.
type state struct {
	mac hash.Hash
	msg []byte
	sum [sha256.Size]byte

	short *short // nil if the library does not support it
	lanes *lanes // may be nil
}

// NewHasher returns the hasher of a key.
func NewHasher(key Key) *Hasher {
	h := &Hasher{epoch: key.Epoch, cipher: sync.OnceValue(key.formerCipher)}
	h.states.New = func() any {
		secret := key.Secret()
		s := &state{mac: hmac.New(sha256.New, secret[:]), msg: make([]byte, 0, 128)}
		s.short = newShort(secret, s.mac)
		s.lanes = newLanes(s.short)
		return s
	}
	return h
}

// Token returns the token of a normal value from [Normalise].
func (h *Hasher) Token(kind risk.Kind, value string) risk.Token { return hashed(h, kind, value) }

// hashed is Token for a string or a buffer.
func hashed[T string | []byte](h *Hasher, kind risk.Kind, value T) risk.Token {
	s := h.states.Get().(*state)
	token := hashedWith(s, kind, value)
	h.states.Put(s)
	return token
}

func hashedWith[T string | []byte](s *state, kind risk.Kind, value T) risk.Token {
	if len(value) <= maxShort && s.short != nil {
		writeHead(&s.short.block, kind, len(value))
		copy(s.short.block[head:], value)
		return s.short.token(head + len(value))
	}
	s.msg = append(s.msg[:0], Version, byte(kind))
	s.msg = binary.BigEndian.AppendUint16(s.msg, uint16(len(value)))
	s.msg = append(s.msg, value...)
	s.mac.Write(s.msg)
	s.mac.Sum(s.sum[:0])
	token := risk.Token(s.sum[:len(risk.Token{})])
	// The pool must not keep the value. So both buffers that have it are overwritten. For the
	// buffer of the HMAC, Reset does this.
	s.mac.Reset()
	clear(s.msg)
	return token
}
