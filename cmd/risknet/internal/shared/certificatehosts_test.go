package shared

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/jobs/joining"
)

func TestSharedNamesAreFoundWhoeverAskedFirst(t *testing.T) {
	grant := func(institution, role, name string, hosts ...string) joining.Grant {
		return joining.Grant{Identity: identity.Identity{Institution: institution, Role: role, Name: name}, Hosts: hosts}
	}
	issued := []joining.Grant{
		grant("acme", "node", "acme-1", "risk.acme.example", "127.0.0.1"),
		grant("acme", "node", "acme-2", "risk.acme.example"),
		grant("acme", "member", "desk", "beta-1"),
	}
	for _, c := range []struct {
		grant joining.Grant
		want  []string
	}{
		{grant("acme", "node", "acme-3", "risk.acme.example"), nil},
		{grant("beta", "member", "desk", "127.0.0.1"), nil},
		{grant("beta", "member", "desk", "acme-1"), []string{"acme-1 (acme)"}},
		{grant("beta", "node", "beta-1", "RISK.acme.example"), []string{"RISK.acme.example (acme)", "beta-1 (acme)"}},
	} {
		if got := sharedNames(c.grant, issued); !slices.Equal(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.grant, got, c.want)
		}
	}
}
