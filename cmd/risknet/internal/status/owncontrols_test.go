package status

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestSiblingsWithDifferentSettingsAreNamed(t *testing.T) {
	var s statusJSON
	const nodes = `{"nodes": [{"name": "old", "own_controls": {}}, {"name": "a", "own_controls": {}},
		{"name": "b", "own_controls": {}}, {"name": "c", "own_controls": {}}]}`
	if err := json.Unmarshal([]byte(nodes), &s); err != nil {
		t.Fatal(err)
	}
	for i, editors := range []string{"[desk]", "[desk]", "[]"} {
		s.OwnNodes[i+1].OwnControls.sharedSettings = map[string]string{"editors": editors, "serves": "[]"}
	}
	var notes strings.Builder
	cmd := &cobra.Command{}
	cmd.SetErr(&notes)
	s.warnOfDifferentSettings(cmd)
	if got := notes.String(); strings.Count(got, "warning") != 1 || !strings.Contains(got, "a and c differ") || !strings.Contains(got, ": editors;") {
		t.Errorf("got %q", got)
	}
}
