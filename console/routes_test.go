package console

import (
	"maps"
	"path"
	"strings"
	"testing"

	"github.com/risknet/risknet/console/internal/web"
)

func TestEachFormGoesThroughAChange(t *testing.T) {
	for _, area := range New(nodeWithoutProfile{}, "", "").areas {
		for pattern := range area.Routes {
			if !strings.HasPrefix(pattern, "GET /") {
				t.Errorf("%s belongs among the area's Changes", pattern)
			}
		}
		for pattern, change := range area.Changes {
			if !strings.HasPrefix(pattern, "POST /") || change.Apply == nil {
				t.Errorf("%s must be a POST with an Apply", pattern)
			}
			if change.Preview == nil && change.ConfirmedBy != "" {
				t.Errorf("%s has ConfirmedBy, but no Preview", pattern)
			}
		}
	}
}

func TestEachRouteHasARoleAtTheDesk(t *testing.T) {
	unused := maps.Clone(deskAccess)
	lookUp := func(pattern string) web.Access {
		access, exists := deskAccess[pattern]
		if !exists {
			t.Errorf("%s has no role; add it to desk.go", pattern)
		}
		delete(unused, pattern)
		return access
	}
	lookUp("/")
	lookUp("GET /{$}")
	for _, area := range NewAtDesk(t.Context(), nil, nil).areas {
		for pattern := range area.Routes {
			if access := lookUp(pattern); path.Ext(pattern) != "" && access.Role != "" && access.Act != web.ActExport {
				t.Errorf("%s must be an export", pattern)
			}
		}
		for pattern, change := range area.Changes {
			if lookUp(pattern).NeedsSecond != (change.Plan != nil) {
				t.Errorf("%s needs both a Plan and a second person, or neither", pattern)
			}
		}
	}
	listed := len(deskChanges)
	for _, patterns := range deskPages {
		listed += len(patterns)
	}
	if len(unused) > 0 || listed != len(deskAccess) {
		t.Errorf("desk.go names a route twice, or these that do not exist: %v", unused)
	}
}
