package node

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/access/identity"
)

// Clients keep a table of the methods that they may call on other institutions' nodes. The table
// must match the permissions that nodes enforce, except that checks stay at the own nodes.
func TestClientMethodTableMatchesPermissions(t *testing.T) {
	for _, row := range permissions {
		// Door is the endpoint that the row protects. RPC methods begin with a slash.
		if row.listener() != apiListener || !strings.HasPrefix(row.Door, "/") {
			continue
		}
		for _, role := range Roles {
			// Extent returns the role's access scope. scopeAll admits callers from any institution.
			isOpen := row.Extent(role) == scopeAll && !strings.HasPrefix(row.Door, "/risknet.v1.Checks/")
			if identity.CanCallOtherInstitutions(role, row.Door) != isOpen {
				t.Errorf("%s for role %s: the client's table should say %v; update internal/access/identity/openmethods.go", row.Door, role, isOpen)
			}
		}
	}
}
