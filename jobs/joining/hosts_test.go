package joining

import (
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
)

func TestNoCertificateNamesAnotherInstitutionsNode(t *testing.T) {
	nodes := []*apiv1.Node{
		{Name: "n1", Institution: "hub", Raft: "Hub.example:1", Api: "192.0.2.1:2", Http: "127.0.0.1:3"},
		{Name: "acme-1", Institution: "acme", Raft: "n4.example:1", Api: "n4.example:2", Http: "n4.example:3"},
	}
	for nameAndHosts, isRefused := range map[string]bool{
		"acme-2 10.1.0.4 127.0.0.1 n4.example acme-1": false,
		"acme-2 10.1.0.4 hub.example":                 true,
		"acme-2 hub.example.":                         true,
		"acme-2 ::ffff:192.0.2.1":                     true,
		"acme-2 N1":                                   true,
		"N1 10.1.0.4":                                 true,
		"hub.example 10.1.0.4":                        true,
		"n1":                                          false, // only a client
	} {
		names := strings.Fields(nameAndHosts)
		grant := Grant{identity.Identity{Institution: "acme", Name: names[0]}, names[1:]}
		if err := refuseForeignNames(nodes, grant); (err != nil) != isRefused {
			t.Errorf("%s: %v", nameAndHosts, err)
		}
	}
}

func TestNodeCertificateHasNoHostsButThoseRequested(t *testing.T) {
	ca, wish := newCA(), firstWish
	wish.Hosts = []string{"Inner.example", "10.1.0.4"}
	r := must(Applicant(t.TempDir()).Request(wish, Credentials{}))
	grants := must(r.Grants("net", Terms{"acme", "acme-1", "member"}))
	all := []string{"10.1.0.4", "2001:db8::1", "inner.example", "n4.example"}
	if !slices.Equal(grants[0].Hosts, all) || grants[1].Hosts != nil || grants[2].Hosts != nil {
		t.Fatalf("the grants are %+v", grants)
	}
	for name, c := range map[string]struct {
		hosts   []string
		isValid bool
	}{
		"all hosts":      {all, true},
		"no inner host":  {[]string{"2001:db8::1", "n4.example"}, false},
		"one host more":  {append([]string{"hub.example"}, all...), false},
		"no public host": {wish.Hosts, false},
	} {
		grants[0].Hosts = c.hosts
		if err := r.Certify(ca, grants); err != nil {
			t.Fatal(err)
		}
		if err := r.verifyCertificates(ca.CertificatePEM()); (err == nil) != c.isValid {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
