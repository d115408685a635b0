package inbox

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledgertest"
)

// The hub decides for which purposes an institution may use the blacklist, such as onboarding. One
// inbox entry shows the current purposes and the withdrawn ones.
func TestEndedPurposesAccumulateUntilEntryIsDone(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	changePurposes := func(member int, from, to risk.Purpose, want string) {
		t.Helper()
		inbox.Apply(inbox.Hub, &risk.SetPurposes{Reporter: inbox.Members[member].ID, From: from, To: to}, nil, nil)
		requireNoError(t, inbox.updateEntries(t.Context()))
		if e := inbox.Get("purposes"); fmt.Sprint(e.GetPurposes(), e.GetEndedPurposes()) != want {
			t.Errorf("got %v, want %s", e, want)
		}
	}
	changePurposes(0, risk.AllPurposes, risk.PurposeAML, "[] []") // another institution
	changePurposes(1, risk.AllPurposes, risk.PurposeAML|risk.PurposeScreening, "[transaction_screening aml] [onboarding investigation]")
	changePurposes(1, risk.PurposeAML|risk.PurposeScreening, risk.PurposeScreening|risk.PurposeOnboarding, "[onboarding transaction_screening] [aml investigation]")
	_, err := inbox.Handle("purposes", StateDone, "Li", "")
	requireNoError(t, err)
	changePurposes(1, risk.PurposeScreening|risk.PurposeOnboarding, risk.PurposeScreening, "[transaction_screening] [onboarding]")
}

func TestNewAuditorKeyIsAnnouncedOnce(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	auditor := ledgertest.Author{ID: risk.ID{'c'}, Keys: []ed25519.PrivateKey{ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}}
	inbox.Apply(inbox.Hub, &risk.Admit{Reporter: auditor.ID, Role: risk.RoleAuditor, Keys: []risk.PublicKey{auditor.Public(0)}}, nil, nil)
	countNew := func() int {
		requireNoError(t, inbox.updateEntries(t.Context()))
		entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
		return len(entries)
	}
	inbox.Apply(inbox.Members[0], &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: make([]byte, 32)}, nil, nil)
	if countNew() != 0 {
		t.Error("got an entry for a member's key, want none")
	}
	for key := range byte(2) {
		inbox.At = inbox.At.Add(time.Minute)
		inbox.Apply(auditor, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: []byte{key, 31: 0}}, nil, nil)
		if countNew() != 1 {
			t.Fatalf("key %d has no new entry", key)
		}
		_, err := inbox.Handle("auditor-key-"+auditor.ID.String(), StateDone, "Li", "")
		requireNoError(t, err)
		if countNew() != 0 {
			t.Errorf("key %d is announced again", key)
		}
	}
	inbox.At = inbox.At.Add(DoneRetention + time.Hour)
	inbox.removeExpired()
	if countNew() != 0 {
		t.Error("the key is announced again after its entry has expired")
	}
}
