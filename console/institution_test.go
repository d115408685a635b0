package console_test

import (
	"strings"
	"testing"
)

func TestConformanceTestNeedsNode(t *testing.T) {
	node, _ := hostileHubNode(t)
	node.institutions[0].Errors = 4
	page := openConsole(t, node, "institutions").get(200, "institutions/"+otherReporter)
	// The institution has made false reports, so the page also explains their weight.
	if wantTexts(t, page, "node is unknown", "A false report counts"); strings.Contains(page, `id="run"`) || strings.Contains(page, "move?to=shadow") {
		t.Errorf("the page offers to test a node that does not exist: %s", page)
	}
}
