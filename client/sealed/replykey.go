package sealed

import "crypto/hpke"

// ReplyKey lets the readers of a text answer its author without learning who the author is. Every text gets a
// new key, so that two texts cannot be linked. The author stores nothing, because the text carries both halves.
type ReplyKey struct {
	Public []byte `json:"public"`
	// Wrapped is the private key, encrypted for the author. Like any wrap, it does not reveal its reader.
	Wrapped []byte `json:"wrapped"`
}

// replyInfo separates a wrapped reply key from a wrapped content key.
var replyInfo = []byte("risknet/v1 reply key")

// NewReplyKey generates a reply key. author is the author's public key.
func NewReplyKey(author []byte) (*ReplyKey, error) {
	private, public, err := NewKey()
	if err != nil {
		return nil, err
	}
	kem, kdf, aead := suite()
	authorKey, err := kem.NewPublicKey(author)
	if err != nil {
		return nil, errInvalidKey
	}
	wrapped, err := hpke.Seal(authorKey, kdf, aead, replyInfo, private)
	return &ReplyKey{Public: public, Wrapped: wrapped}, err
}

// IsUsable reports whether a text can be sealed for the key. k may be nil.
func (k *ReplyKey) IsUsable() bool {
	if k == nil {
		return false
	}
	_, err := Seal(nil, k.Public)
	return err == nil
}

// Unwrap returns the private key if one of the given private keys is the author's, or else nil.
func (k *ReplyKey) Unwrap(private ...[]byte) []byte {
	kem, kdf, aead := suite()
	for _, keyBytes := range private {
		authorKey, err := kem.NewPrivateKey(keyBytes)
		if err != nil {
			continue
		}
		if key, err := hpke.Open(authorKey, kdf, aead, replyInfo, k.Wrapped); err == nil && len(key) == len(keyBytes) {
			return key
		}
	}
	return nil
}
