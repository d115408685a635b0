// Package clienttest has the test helpers that several packages below client share.
package clienttest

import (
	"crypto/ed25519"
	"path/filepath"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

// NewDecryptingProfile returns a profile with a new encryption key, and the public key.
func NewDecryptingProfile(t *testing.T) (*client.Profile, []byte) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "one.seal")
	public, err := client.NewSealingKey(file)
	if err != nil {
		t.Fatal(err)
	}
	return &client.Profile{SealingKeys: []string{file}}, public
}

// NewInstitution returns a live institution with one key.
func NewInstitution(id byte, role risk.InstitutionRole) (*apiv1.Institution, ed25519.PrivateKey, risk.Signer) {
	public, key, _ := ed25519.GenerateKey(nil)
	signer := risk.Signer{Reporter: risk.ID{id}, Key: client.PublicKeyOf(public).ID(), Algorithm: risk.Ed25519}
	return &apiv1.Institution{Reporter: signer.Reporter.String(), Role: role.String(), Stage: risk.StageLive.String(),
		AuthorKeys: []*apiv1.AuthorKey{{Id: signer.Key.String(), Public: public}}}, key, signer
}

// DecisionAbout returns a decision with the given subjects, written as ROLE.KIND=LETTER:
// "payee.merchant=A".
func DecisionAbout(subjects ...string) *apiv1.Decision {
	d := &apiv1.Decision{Payment: &apiv1.Payment{TransactionId: "42"}, Outcomes: []*apiv1.PaymentOutcome{{Result: "confirmed_fraud", PaidFromMs: 1}, {Result: "approved"}}}
	for _, s := range subjects {
		field := listfile.SubjectFields[s[:len(s)-2]]
		d.Subjects = append(d.Subjects, &apiv1.Subject{Role: field.Role, Kind: field.Kind.String(), Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: []byte(s[len(s)-1:])}}})
	}
	return d
}
