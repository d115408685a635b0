package complaints

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
)

func TestComplaintAuditors(t *testing.T) {
	keys, institutions := map[string][]byte{}, []*apiv1.Institution(nil)
	for i, c := range [][3]string{{"member", "member", "live"}, {"keyless", "auditor", "live"}, {"quarantined", "auditor", "quarantined"},
		{"z-first", "auditor", "live"}, {"second", "auditor", "live"}, {"a-third", "auditor", "live"}} {
		institutions = append(institutions, &apiv1.Institution{Reporter: c[0], Role: c[1], Stage: c[2], AdmittedAtMs: int64(i)})
		keys[c[0]] = []byte{1}
	}
	delete(keys, "keyless")
	slices.Reverse(institutions)
	if got := complaintAuditors(institutions, keys); !slices.Equal(got, []string{"z-first", "second"}) {
		t.Errorf("got %q", got)
	}
}

func TestAuditorsAreAddedAfterOtherReaders(t *testing.T) {
	// Own is the ID of our institution, which files the complaint.
	profiles, s := map[string]*client.Profile{}, &Sealer{Hub: "hub", Own: "filer", Auditors: []string{"first", "second"}, keys: map[string][]byte{}}
	for _, name := range []string{"hub", "filer", "reporter", "first", "second", "cosigner"} {
		profiles[name], s.keys[name] = clienttest.NewDecryptingProfile(t)
	}
	for _, c := range []struct{ readers, excluded []string }{
		{[]string{"reporter"}, []string{"cosigner"}},
		{[]string{"reporter", "first"}, []string{"cosigner"}},
		{[]string{"reporter", "cosigner"}, []string{"second"}}, // no slot for a sixth reader
	} {
		body, keyless, err := s.Seal(client.ComplaintContent{Text: "two victims"}, c.readers...)
		if err != nil || len(keyless) > 0 {
			t.Fatalf("readers %q: got keyless readers %q, error %v", c.readers, keyless, err)
		}
		for name, profile := range profiles {
			if _, err := profile.DecryptContent(body.Data); (err != nil) != slices.Contains(c.excluded, name) {
				t.Errorf("for %q, decrypting as %s returned %v", c.readers, name, err)
			}
		}
	}
}

func TestSealFailsIfOnlyAuditorHasKey(t *testing.T) {
	_, key := clienttest.NewDecryptingProfile(t)
	s := &Sealer{Hub: "hub", Own: "filer", Auditors: []string{"auditor"}, keys: map[string][]byte{"auditor": key}}
	if _, _, err := s.Seal(client.ComplaintContent{Text: "it is another shop"}, "reporter"); err == nil {
		t.Error("Seal succeeded, although neither the hub nor the reporter has a key")
	}
}
