package client

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestAllowedActs(t *testing.T) {
	for _, c := range []struct {
		name, state, actor, filer               string
		isLate, hasAskedForPapers, cannotAnswer bool
		want                                    string
	}{
		{"the reporter", "open", "r", "", false, false, false, "concede confirm ask_papers"},
		{"the reporter after the deadline", "open", "r", "", true, false, false, "concede confirm"},
		{"the reporter, who has asked for papers before", "open", "r", "", false, true, false, "concede confirm"},
		{"the reporter, who waits for papers", "more_papers", "r", "", false, true, false, "concede confirm"},
		{"the reporter, who has confirmed the listing", "confirmed", "r", "", false, false, false, "concede"},
		{"the hub before the reporter's answer", "open", "h", "", false, false, false, ""},
		{"the hub after the reporter's answer", "confirmed", "h", "", false, false, false, "uphold amend overturn"},
		{"the hub, which has filed the complaint", "confirmed", "h", "h", false, false, false, "uphold amend overturn cancel"},
		{"the hub, if the reporter cannot answer", "open", "h", "", false, false, true, "uphold amend overturn"},
		{"a reporter that cannot answer", "open", "r", "", false, false, true, ""},
		{"the filer of the complaint", "more_papers", "f", "f", false, true, false, "send_papers cancel"},
		{"another institution", "open", "x", "", false, false, false, ""},
		{"an institution without a reporting id", "open", "", "", false, false, false, ""},
		{"a complaint that has ended", "upheld", "r", "", false, false, false, ""},
		{"an unknown state", "paused", "r", "", false, false, false, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			complaint := &apiv1.Complaint{Reporter: "r", Filer: c.filer, State: c.state, Late: c.isLate, Steps: []*apiv1.ComplaintStep{{Act: "open"}}}
			if c.hasAskedForPapers {
				complaint.Steps = append(complaint.Steps, &apiv1.ComplaintStep{Act: "ask_papers"})
			}
			var got []string
			for _, act := range AllowedActs(complaint, c.actor, "h", !c.cannotAnswer) {
				got = append(got, act.String())
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestMoneyLaunderingListingsAreNotDisclosed(t *testing.T) {
	d := &apiv1.Decision{Answer: &apiv1.CheckResponse{Reasons: []*apiv1.Reason{{Listing: "7.0", Code: 29}, {Rule: "large"}}}}
	if _, err := DisclosableListings(d); !errors.Is(err, ErrNoticeForbidden) { // the law forbids a notice
		t.Errorf("got %v", err)
	}
	d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Listing: "9.1", Code: 12}, &apiv1.Reason{Listing: "9.1", Code: 12})
	if ids, err := DisclosableListings(d); err != nil || len(ids) != 1 || ids[0].String() != "9.1" {
		t.Errorf("got %v, %v", ids, err)
	}
	d.Answer.Reasons = d.Answer.Reasons[1:2]
	if _, err := DisclosableListings(d); !errors.Is(err, ErrNoListing) {
		t.Errorf("got %v", err)
	}
}

// newInstitution returns a live institution with one key.
func newInstitution(id byte, role risk.InstitutionRole) (*apiv1.Institution, ed25519.PrivateKey, risk.Signer) {
	public, key, _ := ed25519.GenerateKey(nil)
	signer := risk.Signer{Reporter: risk.ID{id}, Key: publicKey(public).ID(), Algorithm: risk.Ed25519}
	return &apiv1.Institution{Reporter: signer.Reporter.String(), Role: role.String(), Stage: risk.StageLive.String(),
		AuthorKeys: []*apiv1.AuthorKey{{Id: signer.Key.String(), Public: public}}}, key, signer
}

func TestOnlyAuditorMayCosignHubDecision(t *testing.T) {
	hub, key, _ := newInstitution(1, risk.RoleHub)
	member, _, memberSigner := newInstitution(2, risk.RoleMember)
	auditor, auditorKey, auditorSigner := newInstitution(3, risk.RoleAuditor)
	institutions := []*apiv1.Institution{hub, member, auditor}
	if keys, err := AuditorKeys(institutions, time.Now()); err != nil || !slices.Equal(keys, []risk.Signer{auditorSigner}) {
		t.Errorf("got %v, %v", keys, err)
	}
	a := &Author{Network: risk.Hash{7}, Reporter: risk.ID{1}, Keys: []ed25519.PrivateKey{key}}
	decision := &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: risk.ID{9}, Act: risk.Uphold}}}
	body := risk.NewBody(nil)
	for _, c := range []struct {
		name       string
		signer     risk.Signer
		params     risk.Params
		items      []risk.Item
		bodies     []risk.Body
		isAccepted bool
	}{
		{"an auditor", auditorSigner, decision, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body}, true},
		{"a member", memberSigner, decision, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body}, false},
		{"an auditor for another command", auditorSigner, &risk.CloseEpoch{Epoch: 1}, nil, nil, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := a.DraftingWith(c.signer).Do(t.Context(), c.params, c.items, c.bodies)
			drafted, ok := errors.AsType[*AddedToDraftError](err)
			if !ok {
				t.Fatal(err)
			}
			if err := drafted.Draft.VerifyAllowingAuditors(a.Network, institutions, time.Now()); (err == nil) != c.isAccepted {
				t.Errorf("got %v", err)
			}
			if err := drafted.Draft.Verify(a.Network, hub.AuthorKeys, time.Now()); err == nil {
				t.Error("a draft with an auditor's key is accepted although only the hub's keys are known")
			}
			if err := drafted.Draft.sign(auditorKey); err != nil {
				t.Fatal(err)
			}
			if signed, _ := drafted.Draft.Signers(); c.isAccepted && len(signed) != 2 {
				t.Errorf("got %d signatures, want 2", len(signed))
			}
		})
	}
}
