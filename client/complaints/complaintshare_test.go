package complaints

import (
	"errors"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk"
)

func TestShareContent(t *testing.T) {
	hub, hubKey := clienttest.NewDecryptingProfile(t)
	auditor, auditorKey := clienttest.NewDecryptingProfile(t)
	secondReader, secondKey := clienttest.NewDecryptingProfile(t)
	outsider, _ := clienttest.NewDecryptingProfile(t)
	newStep := func(act string, body risk.Body, err error) *apiv1.ComplaintStep {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return &apiv1.ComplaintStep{Act: act, Words: body.Data} // Words is the step's content
	}
	c := &apiv1.Complaint{}
	for _, text := range []string{"the shop was sold", "two victims"} {
		body, _, err := client.Seal(client.ComplaintContent{Text: text}, map[string][]byte{"hub": hubKey}, "hub")
		c.Steps = append(c.Steps, newStep("confirm", body, err))
	}
	shared, err := ShareContent(hub, c, auditorKey)
	c.Steps = append(c.Steps, newStep("share", shared, err))
	sharedAgain, err := ShareContent(auditor, c, secondKey) // passes on keys that the hub shared
	c.Steps = append(c.Steps, newStep("share", sharedAgain, err))
	forged, err := sealed.Seal([]byte(`{"keys":["AAAA","AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="]}`), auditorKey)
	c.Steps = append(c.Steps, newStep("share", risk.NewBody(forged), err))

	for name, reader := range map[string]struct {
		profile *client.Profile
		canRead bool
	}{"the hub": {hub, true}, "the auditor": {auditor, true}, "a reader added by the auditor": {secondReader, true}, "somebody else": {outsider, false}} {
		steps := reader.profile.DecryptSteps(c)
		for i, want := range []string{"the shop was sold", "two victims"} {
			if reader.canRead && (steps[i].Err != nil || steps[i].Words.Text != want) {
				t.Errorf("%s: got %+v, want %q", name, steps[i], want)
			}
			if !reader.canRead && !errors.Is(steps[i].Err, sealed.ErrNoMatchingKey) {
				t.Errorf("%s: got %+v, want ErrNoMatchingKey", name, steps[i])
			}
		}
	}
	if _, err := ShareContent(outsider, c, secondKey); !errors.Is(err, ErrNothingToShare) {
		t.Errorf("ShareContent by an outsider: got %v, want ErrNothingToShare", err)
	}
}
