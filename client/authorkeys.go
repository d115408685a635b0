package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// NewSigningKey generates an Ed25519 key. It writes the private key in PEM PKCS#8 format to a new file that only
// the owner can read. It writes the public key to the same path plus ".pub".
func NewSigningKey(file string) (risk.PublicKey, error) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return risk.PublicKey{}, err
	}
	privateDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return risk.PublicKey{}, err
	}
	publicDER, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return risk.PublicKey{}, err
	}
	if err := createPEMFile(file, &pem.Block{Type: "PRIVATE KEY", Bytes: privateDER}, 0o600); err != nil {
		return risk.PublicKey{}, err
	}
	return publicKey(public), createPEMFile(file+".pub", &pem.Block{Type: "PUBLIC KEY", Bytes: publicDER}, 0o644)
}

func createPEMFile(path string, block *pem.Block, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if errors.Is(err, os.ErrExist) {
		return problem.Errorf("%s already exists; choose another file name", path)
	}
	if err != nil {
		return err
	}
	return errors.Join(pem.Encode(f, block), f.Sync(), f.Close())
}

// PublicKeyFromPEMFile returns the public key from a PEM file, which may contain either a private or a public key.
func PublicKeyFromPEMFile(path string) (risk.PublicKey, error) {
	if key, err := LoadSigningKey(path); err == nil {
		return publicKey(key.Public().(ed25519.PublicKey)), nil
	}
	return LoadPublicKey(path)
}

// ParsePublicKey parses an Ed25519 public key written as 64 hex digits.
func ParsePublicKey(text string) (risk.PublicKey, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != ed25519.PublicKeySize {
		return risk.PublicKey{}, problem.Errorf("%q is not %d hex digits; use the public key printed by risknet key new", text, 2*ed25519.PublicKeySize)
	}
	return publicKey(raw), nil
}

// AuthorKeys returns an institution's keys, including retired ones.
func (c *Client) AuthorKeys(ctx context.Context, reporter risk.ID) ([]*apiv1.AuthorKey, error) {
	institutions, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, institution := range institutions {
		if institution.Reporter == reporter.String() {
			return institution.AuthorKeys, nil
		}
	}
	return nil, problem.Errorf("reporter: no institution %s was admitted; see institution list", reporter)
}

// sortedKeysSince is the date from which new networks sort the hub's keys; see [SortKeys].
var sortedKeysSince = time.Date(2026, 12, 23, 0, 0, 0, 0, time.UTC)

// FirstSigners returns the default cosigners for a command of the hub, the network's operator.
//
// A command needs threshold signatures. The default signers are that many of the hub's oldest keys, with ties broken
// by id; see [SortKeys]. The result is the default signers other than ownKeys. It is nil if:
//
//   - one of ownKeys is not a default signer,
//   - a default signer is no longer in use, or
//   - the network was founded before sortedKeysSince.
func FirstSigners(hubKeys []*apiv1.AuthorKey, ownKeys []risk.ID, threshold int, now time.Time) (others []risk.ID) {
	sorted := slices.SortedFunc(slices.Values(hubKeys), func(a, b *apiv1.AuthorKey) int {
		return cmp.Or(cmp.Compare(a.FromMs, b.FromMs), cmp.Compare(a.Id, b.Id))
	})
	if len(sorted) == 0 || sorted[0].FromMs < sortedKeysSince.UnixMilli() {
		return nil
	}
	found := 0
	for _, key := range sorted[:min(threshold, len(sorted))] {
		id, err := risk.ParseID(key.Id)
		if err != nil || !IsKeyInUse(key, now) {
			return nil
		}
		if slices.Contains(ownKeys, id) {
			found++
		} else {
			others = append(others, id)
		}
	}
	if found < len(ownKeys) {
		return nil
	}
	return others
}

// SortKeys sorts a new hub's keys by id. The leading keys become the default signers, and the rest are spares; see
// [FirstSigners].
func SortKeys(keys []ed25519.PrivateKey) {
	slices.SortFunc(keys, func(a, b ed25519.PrivateKey) int {
		return strings.Compare(publicKey(a.Public().(ed25519.PublicKey)).ID().String(), publicKey(b.Public().(ed25519.PublicKey)).ID().String())
	})
}
