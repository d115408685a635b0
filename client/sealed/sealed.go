// Package sealed encrypts a text for a few readers, so that it can be stored in public.
//
// The text is encrypted with a random content key. That key is in turn encrypted for each reader
// with HPKE (RFC 9180), producing a "wrap". The result, called a body, always contains five wraps
// and no key IDs, which hides who the readers are. To decrypt, a reader tries each private key on
// every wrap. A body has the following layout, with sizes in bytes:
//
//	u8 version=1 | 5 wraps { 80 } | nonce 12 | AES-256-GCM of { u32 length | text | zeros }
//
// The text is padded to a multiple of 1 KiB to hide its exact length.
package sealed

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hpke"
	"crypto/rand"
	"encoding/binary"
	"math/big"

	"github.com/risknet/risknet/internal/problem"
)

const (
	version = 1
	// MaxReaders is the maximum number of readers of a body.
	MaxReaders = 5
	// MaxText is the maximum length of a text for [Seal], in bytes.
	MaxText     = 8 << 10
	maxLongText = 1 << 20

	contentKeyBytes = 32
	wrapBytes       = 32 + contentKeyBytes + 16 // HPKE's public key, the content key, and its tag
	paddingUnit     = 1 << 10
	nonceBytes      = 12
	wrapsEnd        = 1 + MaxReaders*wrapBytes // offset of the nonce
)

// hpkeInfo separates these wraps from other uses of the same keys.
var hpkeInfo = []byte("risknet/v1 sealed words")

// suite returns the algorithms of the cipher suite risk.HPKE1.
func suite() (hpke.KEM, hpke.KDF, hpke.AEAD) {
	return hpke.DHKEM(ecdh.X25519()), hpke.HKDFSHA256(), hpke.AES128GCM()
}

// NewKey generates a key pair.
func NewKey() (private, public []byte, err error) {
	kem, _, _ := suite()
	key, err := kem.GenerateKey()
	if err != nil {
		return nil, nil, err
	}
	private, err = key.Bytes()
	return private, key.PublicKey().Bytes(), err
}

// Public returns the public key of a private key.
func Public(private []byte) ([]byte, error) {
	kem, _, _ := suite()
	key, err := kem.NewPrivateKey(private)
	if err != nil {
		return nil, errInvalidKey
	}
	return key.PublicKey().Bytes(), nil
}

var errInvalidKey = problem.Errorf("sealing key: expected a 32-byte X25519 key; create one with risknet key seal")

// Seal encrypts a text for the given readers. Each reader is a public key.
func Seal(text []byte, readers ...[]byte) ([]byte, error) {
	return seal(text, MaxText, readers)
}

// SealLongText is like [Seal], but for long texts of up to 1 MiB.
func SealLongText(text []byte, readers ...[]byte) ([]byte, error) {
	return seal(text, maxLongText, readers)
}

// seal encrypts a text of at most maxBytes. Errors begin with "words", the API's name for the text.
func seal(text []byte, maxBytes int, readers [][]byte) ([]byte, error) {
	switch {
	case len(readers) == 0 || len(readers) > MaxReaders:
		return nil, problem.Errorf("words: the text has %d readers; 1 to %d are allowed", len(readers), MaxReaders)
	case len(text) > maxBytes:
		return nil, problem.Errorf("words: the text has %d bytes; at most %d are allowed. Refer to documents by name instead of including their text", len(text), maxBytes)
	}
	key := make([]byte, contentKeyBytes)
	_, _ = rand.Read(key) // Read never returns an error
	out := make([]byte, 1, 1+MaxReaders*wrapBytes+nonceBytes+len(text)+paddingUnit+32)
	out[0] = version
	wraps, err := wrapAll(key, readers)
	if err != nil {
		return nil, err
	}
	for _, wrap := range wraps {
		out = append(out, wrap...)
	}
	plain := make([]byte, (4+len(text)+paddingUnit-1)/paddingUnit*paddingUnit)
	binary.BigEndian.PutUint32(plain, uint32(len(text)))
	copy(plain[4:], text)
	aead, err := newAEAD(key)
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, nonceBytes)
	_, _ = rand.Read(nonce)
	associatedData := out[:len(out):len(out)]
	return aead.Seal(append(out, nonce...), nonce, plain, associatedData), nil
}

// wrapAll encrypts the content key for each reader. It adds dummy wraps and shuffles the result, to
// hide the number of readers.
func wrapAll(key []byte, readers [][]byte) ([][]byte, error) {
	kem, kdf, aead := suite()
	wraps := make([][]byte, MaxReaders)
	for i := range wraps {
		if i >= len(readers) {
			_, randomKey, err := NewKey() // like a real wrap, a dummy starts with a public key
			if err != nil {
				return nil, err
			}
			wraps[i] = append(randomKey, make([]byte, wrapBytes-len(randomKey))...)
			_, _ = rand.Read(wraps[i][len(randomKey):])
			continue
		}
		public, err := kem.NewPublicKey(readers[i])
		if err != nil {
			return nil, errInvalidKey
		}
		if wraps[i], err = hpke.Seal(public, kdf, aead, hpkeInfo, key); err != nil {
			return nil, problem.InField("words", err)
		}
	}
	for i := len(wraps) - 1; i > 0; i-- {
		j, err := rand.Int(rand.Reader, big.NewInt(int64(i+1)))
		if err != nil {
			return nil, err
		}
		wraps[i], wraps[j.Int64()] = wraps[j.Int64()], wraps[i]
	}
	return wraps, nil
}

func newAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// ErrNoMatchingKey means that none of the given keys can decrypt the body.
var ErrNoMatchingKey = problem.Errorf("words: the text is encrypted for other readers, or for a key that you no longer have; see sealing_keys in your profile")

var errDamaged = problem.Errorf("words: the encrypted text is corrupt; try another node")

// Open decrypts a body with one of the given private keys.
func Open(body []byte, private ...[]byte) ([]byte, error) {
	key, err := ContentKey(body, private...)
	if err != nil {
		return nil, err
	}
	return OpenWith(body, key)
}

// ContentKey decrypts the content key of a body with one of the private keys. The caller can then
// share the content key with another reader.
func ContentKey(body []byte, private ...[]byte) ([]byte, error) {
	if len(body) < wrapsEnd+nonceBytes || body[0] != version {
		return nil, errDamaged
	}
	kem, kdf, aead := suite()
	for _, keyBytes := range private {
		privateKey, err := kem.NewPrivateKey(keyBytes)
		if err != nil {
			return nil, errInvalidKey
		}
		for offset := 1; offset < wrapsEnd; offset += wrapBytes {
			if key, err := hpke.Open(privateKey, kdf, aead, hpkeInfo, body[offset:offset+wrapBytes]); err == nil {
				return key, nil
			} // otherwise the wrap is for another reader
		}
	}
	return nil, ErrNoMatchingKey
}

// OpenWith decrypts a body with its content key.
func OpenWith(body, key []byte) ([]byte, error) {
	if len(body) < wrapsEnd+nonceBytes || body[0] != version {
		return nil, errDamaged
	}
	aead, err := newAEAD(key)
	if err != nil {
		return nil, errDamaged
	}
	plain, err := aead.Open(nil, body[wrapsEnd:wrapsEnd+nonceBytes], body[wrapsEnd+nonceBytes:], body[:wrapsEnd])
	if err != nil || len(plain) < 4 {
		return nil, errDamaged
	}
	length := binary.BigEndian.Uint32(plain)
	if int64(length) > int64(len(plain)-4) {
		return nil, errDamaged
	}
	return plain[4 : 4+length], nil
}
