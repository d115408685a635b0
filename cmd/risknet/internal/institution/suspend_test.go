package institution

import (
	"testing"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

// Older protocols cannot undo a suspension. So at a terminal, the command quarantines a live
// institution instead. A quarantine blocks its reports, and can be undone. In a script, it always
// suspends.
func TestSuspendChoosesTheNextStage(t *testing.T) {
	for _, test := range []struct {
		stage                                 string
		allowPermanent, terminal, canBeUndone bool
		want                                  string
	}{
		{"live", false, true, false, "quarantined"}, {"live", false, false, false, "suspended"}, {"live", true, true, false, "suspended"},
		{"quarantined", false, true, false, ""}, {"quarantined", false, false, false, "suspended"}, {"sandbox", false, true, false, "suspended"},
		{"live", false, true, true, "suspended"}, {"quarantined", false, true, true, "suspended"}, {"live", false, false, true, "suspended"},
	} {
		institution := &shared.Member{Institution: &apiv1.Institution{Stage: test.stage, Reporter: "1cf7"}}
		if got, err := confirmSuspensionStage(&cobra.Command{}, institution, test.allowPermanent, true, test.terminal, test.canBeUndone); got != test.want || (err == nil) != (test.want != "") {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}
