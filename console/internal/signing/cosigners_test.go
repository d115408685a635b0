package signing

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

func TestSignerHasTheNameOfHisFile(t *testing.T) {
	dir := t.TempDir()
	public := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
	der, err := x509.MarshalPKIXPublicKey(public)
	err = errors.Join(err, os.WriteFile(filepath.Join(dir, "李明.pub"), pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), 0o600),
		os.WriteFile(filepath.Join(dir, "notes.pub"), []byte("no key"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	id := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [ed25519.PublicKeySize]byte(public)}.ID()
	set := CosignerSet{MissingCount: 1, eligibleKeys: []risk.ID{{1}, id}, names: ledgertext.KeyNames(filepath.Join(dir, "hub.yaml"))}
	if got := set.Choices(); got[0].Name != "" || got[1].Name != "李明" {
		t.Errorf("got %+v", got)
	}
}
