package console_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/testnet/desktest"
)

func TestEachRouteAsEachRoleAndAsNobody(t *testing.T) {
	site := desktest.New(t).Start()
	nobody := site.Nobody().StopAtRedirects()
	people := map[team.Role]*desktest.Browser{}
	for _, role := range []team.Role{team.Viewer, team.Officer, team.Approver} {
		people[role] = site.SignIn("a-"+string(role), string(role)+"s").StopAtRedirects()
	}
	const form = "application/x-www-form-urlencoded"
	for pattern, access := range console.DeskAccess {
		method, path, hasMethod := strings.Cut(strings.TrimSuffix(pattern, "{$}"), " /")
		if !hasMethod {
			method, path = "PUT", "no-such-page"
		}
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, strings.Repeat("a", 32))
		if page := nobody.Do(method, path, form, nil); page.Status != 401 && !strings.HasPrefix(page.Location, site.Provider.Issuer()) {
			t.Errorf("%s: nobody got status %d", pattern, page.Status)
		}
		for role, person := range people {
			isAllowed := access.Role == role || access.Role == team.Viewer
			if page := person.Do(method, path, form, nil); (page.Status != 403) != isAllowed || page.Status == 500 {
				t.Errorf("%s: the %s got status %d", pattern, role, page.Status)
			}
		}
	}
}
