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
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// NewSigningKey makes an Ed25519 key. It writes the private key to a new file, as PEM PKCS#8 that only its owner can
// read. The public key is in a second file, with .pub after the name.
func NewSigningKey(file string) (risk.PublicKey, error) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return risk.PublicKey{}, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return risk.PublicKey{}, err
	}
	open, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return risk.PublicKey{}, err
	}
	if err := newFile(file, &pem.Block{Type: "PRIVATE KEY", Bytes: secret}, 0o600); err != nil {
		return risk.PublicKey{}, err
	}
	return publicKey(public), newFile(file+".pub", &pem.Block{Type: "PUBLIC KEY", Bytes: open}, 0o644)
}

func newFile(path string, block *pem.Block, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s already exists; name another file", path)
	}
	if err != nil {
		return err
	}
	return errors.Join(pem.Encode(f, block), f.Sync(), f.Close())
}

// PublicKeyFromPEMFile returns the public key from a PEM file, which may have the private or the public key.
func PublicKeyFromPEMFile(path string) (risk.PublicKey, error) {
	if key, err := LoadSigningKey(path); err == nil {
		return publicKey(key.Public().(ed25519.PublicKey)), nil
	}
	return LoadPublicKey(path)
}

// ParsePublicKey reads an Ed25519 public key of 64 hex digits.
func ParsePublicKey(text string) (risk.PublicKey, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != ed25519.PublicKeySize {
		return risk.PublicKey{}, fmt.Errorf("%q is not %d hex digits; give what risknet key new has printed", text, 2*ed25519.PublicKeySize)
	}
	return publicKey(raw), nil
}

// AuthorKeys returns the keys of one institution, also retired ones.
func (c *Client) AuthorKeys(ctx context.Context, reporter risk.ID) ([]*apiv1.AuthorKey, error) {
	all, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, i := range all {
		if i.Reporter == reporter.String() {
			return i.AuthorKeys, nil
		}
	}
	return nil, fmt.Errorf("reporter: no institution %s was admitted; see institution list", reporter)
}

var sortedSince = time.Date(2026, 12, 23, 0, 0, 0, 0, time.UTC)

// FirstSigners returns the keys that sign together with the own keys if the user names no others. The hub was founded
// with a list of keys in the order of their ids. The first ones of it sign together, as many as a command needs, and
// [SortKeys] puts spare keys behind them. FirstSigners returns nothing if an own key is not one of these, or if one of
// these has ended. Programs before sortedSince put the keys in any order, so it also returns nothing for their
// networks.
func FirstSigners(known []*apiv1.AuthorKey, own []risk.ID, threshold int, now time.Time) (others []risk.ID) {
	first := slices.SortedFunc(slices.Values(known), func(a, b *apiv1.AuthorKey) int {
		return cmp.Or(cmp.Compare(a.FromMs, b.FromMs), cmp.Compare(a.Id, b.Id))
	})
	if len(first) == 0 || first[0].FromMs < sortedSince.UnixMilli() {
		return nil
	}
	found := 0
	for _, key := range first[:min(threshold, len(first))] {
		id, err := risk.ParseID(key.Id)
		if err != nil || !IsKeyInUse(key, now) {
			return nil
		}
		if slices.Contains(own, id) {
			found++
		} else {
			others = append(others, id)
		}
	}
	if found < len(own) {
		return nil
	}
	return others
}

// SortKeys puts the keys of a new hub in the order of their ids. The first ones sign together; see [FirstSigners].
func SortKeys(keys []ed25519.PrivateKey) {
	slices.SortFunc(keys, func(a, b ed25519.PrivateKey) int {
		return strings.Compare(publicKey(a.Public().(ed25519.PublicKey)).ID().String(), publicKey(b.Public().(ed25519.PublicKey)).ID().String())
	})
}
