package node

import (
	"regexp"
	"testing"

	"github.com/risknet/risknet/internal/access/identity"
)

// A new method of these services is taken for a change, unless its name says that it reads.
func TestOnlyEditorsChangeExceptionsAndOwnRules(t *testing.T) {
	services := regexp.MustCompile(`\.(Overrides|OwnRules|OwnLists)/`)
	reads := regexp.MustCompile(`/(Get|List|Export|Copy)`)
	a := newTestNode(t).access
	own := a.creds.Identity.Institution
	for _, row := range permissions {
		mayUse := func(institution, name string) bool {
			return a.mayUse(identity.Identity{Institution: institution, Role: identity.RoleMember, Name: name}, row.Door) == nil
		}
		a.cfg.Editors = nil
		isOpen, isOpenToOthers := mayUse(own, "till"), mayUse("another", "li")
		isChange := services.MatchString(row.Door) && !reads.MatchString(row.Door)
		a.cfg.Editors = []string{"li"}
		if got := mayUse(own, "till"); got != (isOpen && !isChange) {
			t.Errorf("%s: a payment system may use it: %v", row.Door, got)
		}
		if mayUse(own, "li") != isOpen || mayUse("another", "li") != isOpenToOthers {
			t.Errorf("%s: the setting has changed the rights of an editor, or of a namesake", row.Door)
		}
	}
}
