package usecase_test

import (
	"crypto/ed25519"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func TestAnInstitutionIsMoved(t *testing.T) {
	n := startNetwork(t, 1)
	hub := n.connect("hub")
	author := n.author(hub)
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	admission := admin.Admission{Name: "acme", Role: risk.RoleMember, Keys: []risk.PublicKey{{Algorithm: risk.Ed25519, Bytes: [32]byte(public)}}}
	application, err := admin.Draft(author, admission)
	must(t, err)
	must(t, application.Cosign(private, admission))
	_, err = application.Send(t.Context(), author)
	must(t, err)
	reporter, err := risk.ParseID(application.Reporter)
	must(t, err)
	acme := usecase.AdmissionCandidate{Reporter: reporter, NamesFile: filepath.Join(t.TempDir(), "openings.txt")}
	opening := client.CommitmentOpening{Reporter: reporter, Salt: application.Salt}
	must(t, admin.AddOpening(acme.NamesFile, client.NamedCommitmentOpening{CommitmentOpening: opening, Name: "acme"}))

	for _, c := range []struct { // each case begins where the one before has ended
		name, comment string
		to            risk.Stage
		wantErr       string
		needsQuorum   bool
		lists         bool // the test identifiers
	}{
		{name: "the name in the comment", to: risk.StageVetted, comment: "Acme is fine", wantErr: "remove the institution's name"},
		{name: "a skipped stage", to: risk.StageShadow, wantErr: "cannot become shadow"},
		{name: "vetted", to: risk.StageVetted, comment: "licence of acmeland"},
		{name: "sandbox", to: risk.StageSandbox, lists: true},
		{name: "shadow without a node", to: risk.StageShadow, wantErr: "acme has no node"},
		{name: "suspended", to: risk.StageSuspended, needsQuorum: true},
		{name: "the suspension is undone", to: risk.StageSandbox, needsQuorum: true},
	} {
		move := func() error {
			before, err := hub.Network(t.Context())
			must(t, err)
			request := usecase.MoveInstitution{Institution: acme, To: c.to, Comment: c.comment, Prepares: true}
			plan, err := request.Plan(t.Context(), hub)
			if err != nil {
				return err
			}
			receipt, err := plan.Apply(t.Context(), author)
			if err != nil {
				return err
			}
			if plan.NeedsQuorum != c.needsQuorum || c.lists && receipt.Leaf <= before.Head.GetSize() {
				t.Errorf("%s: got quorum %t, and leaf %d after %d", c.name, plan.NeedsQuorum, receipt.Leaf, before.Head.GetSize())
			}
			return nil
		}
		if err := move(); (err == nil) != (c.wantErr == "") || !strings.Contains(fmt.Sprint(err), c.wantErr) {
			t.Fatalf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
