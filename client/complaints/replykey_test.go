package complaints

import (
	"bytes"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk"
)

// parties has a profile and a public key for each institution of a network with two auditors.
type parties struct {
	profiles map[string]*client.Profile
	keys     map[string][]byte
}

func newParties(t *testing.T) parties {
	p := parties{map[string]*client.Profile{}, map[string][]byte{}}
	for _, name := range []string{"hub", "filer", "reporter", "first", "second", "outsider"} {
		p.profiles[name], p.keys[name] = clienttest.NewDecryptingProfile(t)
	}
	return p
}

func (p parties) sealer(own string) *Sealer {
	return &Sealer{Hub: "hub", Own: own, Auditors: []string{"first", "second"}, Reporters: []string{"reporter", "reporter"}, Refusals: []string{"", ""}, keys: p.keys}
}

func openedByHub(filing risk.Body) *apiv1.Complaint {
	return &apiv1.Complaint{Id: risk.ID{9}.String(), Reporter: "reporter", Steps: []*apiv1.ComplaintStep{{Act: "open", Words: filing.Data}}}
}

// answer adds a step to the complaint, and reports whether it was encrypted for the filer.
func (p parties) answer(t *testing.T, own string, c *apiv1.Complaint) bool {
	t.Helper()
	sealer, reachesFiler := p.sealer(own).ForComplaint(p.profiles[own], c)
	act, keyless, err := sealer.PrepareAct(&client.Author{}, c, risk.ComplaintAnswer{}, client.ComplaintContent{Text: "from " + own})
	if err != nil || len(keyless) > 0 {
		t.Fatalf("keyless readers %q, error %v", keyless, err)
	}
	c.Steps = append(c.Steps, &apiv1.ComplaintStep{Words: act.Words.Data})
	return reachesFiler
}

func TestUnnamedFilerReadsEveryAnswer(t *testing.T) {
	for _, statement := range []string{"the shop was sold", ""} {
		p := newParties(t)
		filed, err := p.sealer("filer").PrepareComplaints(make([]risk.ListingID, 2), risk.NotMe, client.ComplaintContent{Text: statement}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c := openedByHub(filed[0].Words)
		if !p.answer(t, "reporter", c) || !p.answer(t, "hub", c) {
			t.Errorf("statement %q: an answer does not reach the filer", statement)
		}
		for name, profile := range p.profiles {
			steps := profile.DecryptSteps(c)
			for i, want := range []string{statement, "from reporter", "from hub"} {
				if canRead := steps[i].Words != nil && steps[i].Words.Text == want; canRead == (name == "outsider") {
					t.Errorf("statement %q, step %d: %s got %+v", statement, i, name, steps[i])
				}
			}
		}
		reporter := p.profiles["reporter"]
		key, other := reporter.DecryptSteps(c)[0].Words.ReplyKey, reporter.DecryptSteps(openedByHub(filed[1].Words))[0].Words.ReplyKey
		reporterKeys, _ := reporter.LoadSealingKeys()
		if bytes.Equal(key.Public, p.keys["filer"]) || bytes.Equal(key.Public, other.Public) || key.Unwrap(reporterKeys...) != nil {
			t.Error("the reply key names the filer, links two complaints, or opens for the reporter")
		}
	}
}

func TestFilingWithoutUsableReplyKeyCanBeAnswered(t *testing.T) {
	p := newParties(t)
	for name, key := range map[string]*sealed.ReplyKey{"an older program": nil, "a short key": {Public: []byte{1}}, "a key of zeros": {Public: make([]byte, 32)}} {
		filing, _, err := p.sealer("filer").Seal(client.ComplaintContent{Text: "not me", ReplyKey: key}, "reporter")
		if err != nil {
			t.Fatal(err)
		}
		if p.answer(t, "reporter", openedByHub(filing)) {
			t.Errorf("%s: the answer is said to reach the filer", name)
		}
	}
}
