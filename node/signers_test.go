package node

import (
	"crypto/ed25519"
	"testing"

	"github.com/risknet/risknet/risk"
)

// signersFor caches the signers for each ledger name, and validates the key before it creates new
// signers.
func TestSignersAreReused(t *testing.T) {
	c := newCheckpoints(&base{id: risk.ID{1}}, nil, nil, nil, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	first, err := c.signersFor("net.example/log")
	if err != nil {
		t.Fatal(err)
	}
	if second, _ := c.signersFor("net.example/log"); second != first {
		t.Error("the second call returned different signers")
	}
	if other, err := c.signersFor("other.example/log"); err != nil || other.signer.Name() != "other.example/log" {
		t.Errorf("another ledger name: got %v, %v; want a signer with that name", other, err)
	}
	c.key[40] ^= 1
	if _, err := c.signersFor("third.example/log"); err == nil {
		t.Error("signersFor accepted a damaged key")
	}
}
