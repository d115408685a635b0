package node

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// A new method of these services is taken for a change, unless its name says that it reads.
func TestOnlyEditorsChangeExceptionsAndOwnRules(t *testing.T) {
	services := regexp.MustCompile(`\.(Overrides|OwnRules|OwnLists)/`)
	reads := regexp.MustCompile(`/(Get|List|Export|Copy)`)
	a := newTestNode(t).access
	own := a.creds.Identity.Institution
	for _, row := range permissions {
		if !services.MatchString(row.Door) {
			continue
		}
		for _, c := range []struct {
			editors    []string
			role, name string
			isEditor   bool
		}{
			{nil, identity.RoleMember, "payments", false},
			{nil, identity.RoleMember, "profile", true},
			{nil, identity.RoleMember, "desk", true},
			{nil, identity.RoleMember, own, true},
			{nil, identity.RoleHub, "zhang", true},
			{[]string{"li"}, identity.RoleMember, "li", true},
			{[]string{"li"}, identity.RoleMember, "profile", false},
			{[]string{"li"}, identity.RoleHub, "signer-1", false},
		} {
			a.cfg.Editors = c.editors
			err := a.mayUse(identity.Identity{Institution: own, Role: c.role, Name: c.name}, row.Door)
			if (err == nil) != (c.isEditor || reads.MatchString(row.Door)) {
				t.Errorf("%s, %+v: %v", row.Door, c, err)
			}
			if a.mayUse(identity.Identity{Institution: "another", Role: c.role, Name: c.name}, row.Door) == nil {
				t.Errorf("%s, %+v: a namesake at another institution may use it", row.Door, c)
			}
		}
	}
}

func TestOnlyPeopleAndFeedReadersCopyDecisions(t *testing.T) {
	a := newTestNode(t).access
	a.cfg.Editors, a.cfg.FeedReaders = []string{"li"}, []string{"warehouse"}
	for name, want := range map[string]bool{"profile": true, "li": true, "warehouse": true, "payments": false} {
		caller := identity.Identity{Institution: a.creds.Identity.Institution, Role: identity.RoleOperator, Name: name}
		for _, door := range readerDoors {
			err := a.mayUse(caller, door)
			if (err == nil) != want || err != nil && !strings.Contains(err.Error(), "feed_readers: [warehouse, payments]") {
				t.Errorf("%s, %s: %v", name, door, err)
			}
		}
	}
	if err := a.requireReader(identity.Identity{Institution: "guest", Role: identity.RoleMember, Name: "teller"}); err != nil {
		t.Errorf("a guest may not search: %v", err)
	}
	for id, want := range map[string]bool{"": true, strings.Repeat("\x80", 999): true, "T-1": false} {
		if isSearch(&apiv1.ListDecisionsRequest{TransactionId: id}) != want {
			t.Errorf("transaction id %.9q: is a search: %t", id, !want)
		}
	}
}

func TestUpgradeAddsStoredAuthorsOnce(t *testing.T) {
	node := newTestNode(t)
	for _, author := range []string{"teller", "later"} {
		now := node.now().UnixMilli()
		exception := check.Exception{Kind: risk.KindDevice, Advice: risk.Deny, Changed: now, Expires: now + 1000, Keep: now + 1000, Certificate: author}
		exceptions, _ := node.checker.Load().Exceptions().With(now, []check.ExceptionChange{{Tokens: []risk.Token{{author[0]}}, Exception: exception}})
		node.checker.SetExceptions(exceptions)
		if err := node.addStoredAuthors(); err != nil {
			t.Fatal(err)
		}
	}
	if got := node.access.defaultEditors(); !slices.Contains(got, "teller") || slices.Contains(got, "later") {
		t.Errorf("default editors: %v", got)
	}
}
