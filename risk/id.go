package risk

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/risknet/risknet/internal/problem"
)

// ID identifies an institution (by its pseudonym), a key or a node. It is printed as 32 lower-case
// hex digits.
type ID [16]byte

// Hash is a SHA-256 digest.
type Hash [sha256.Size]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// IsZero reports whether the identifier was never set.
func (id ID) IsZero() bool { return id == ID{} }

func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// IsZero reports whether the hash was never set.
func (h Hash) IsZero() bool { return h == Hash{} }

// ParseID parses the 32 hex digits that [ID.String] returns.
func ParseID(text string) (ID, error) {
	var id ID
	if err := parseHex(id[:], text); err != nil {
		return ID{}, err
	}
	return id, nil
}

// ParseHash parses the 64 hex digits that [Hash.String] returns.
func ParseHash(text string) (Hash, error) {
	var h Hash
	if err := parseHex(h[:], text); err != nil {
		return Hash{}, err
	}
	return h, nil
}

func parseHex(dst []byte, text string) error {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(dst) {
		return problem.Errorf("%q is not %d hex digits", text, 2*len(dst))
	}
	copy(dst, raw)
	return nil
}

// These are the prefixes for domain separation. Each type of hashed value has its own prefix, so
// values of different types never have the same hash. Each prefix ends in a zero byte.
const (
	domainKey         = "risknet/v1 key\x00"
	domainCommand     = "risknet/v1 command\x00"
	domainItem        = "risknet/v1 item\x00"
	domainInstitution = "risknet/v1 institution\x00"
	domainCleared     = "risknet/v1 cleared\x00"
	domainReceipt     = "risknet/v1 receipt\x00"
	domainClosedDay   = "risknet/v1 closed day\x00"
	domainOrigin      = "risknet/v1 origin\x00"
	domainEpoch       = "risknet/v1 epoch key\x00"
	domainHubKeys     = "risknet/v1 hub keys\x00"
)

// hashWithDomain returns the SHA-256 hash of the domain prefix followed by the parts. Short inputs
// are concatenated on the stack to avoid an allocation. This matters because every node computes
// several such hashes for each listing.
func hashWithDomain(domain string, parts ...[]byte) Hash {
	n := len(domain)
	for _, part := range parts {
		n += len(part)
	}
	var buf [512]byte
	if n <= len(buf) {
		input := append(buf[:0], domain...)
		for _, part := range parts {
			input = append(input, part...)
		}
		return sha256.Sum256(input)
	}
	h := sha256.New()
	h.Write([]byte(domain))
	for _, part := range parts {
		h.Write(part)
	}
	var sum Hash
	h.Sum(sum[:0])
	return sum
}
