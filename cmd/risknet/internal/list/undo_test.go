package list

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

func TestInterruptedImportOffersAWorkingUndo(t *testing.T) {
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetErr(&out)
	noteUnfinished(cmd, client.ImportResult{Accepted: 2, From: 51, Size: 57, CanUndo: true}, &shared.RejectsFile{})
	const want = "to undo this: risknet list undo 51-57\n"
	if got := out.String(); !strings.Contains(got, "run the command again") || !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
