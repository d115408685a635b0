package list

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

func TestInterruptedImportOffersAWorkingUndo(t *testing.T) {
	for _, test := range []struct {
		result client.ImportResult
		want   string // end of the output
	}{
		{client.ImportResult{Accepted: 2}, "the next run will not cover this run\nto undo this: risknet list undo 51-57\n"},
		{client.ImportResult{Accepted: 2, LacksUndo: true}, "each as reported in error: risknet list undo 51-57 --as-errors\n"},
		{client.ImportResult{Revised: 2, LacksUndo: true}, "to correct it, import the right data\n"},
	} {
		var out strings.Builder
		cmd := &cobra.Command{}
		cmd.SetErr(&out)
		test.result.From, test.result.Size, test.result.CanUndo = 51, 57, true
		noteUnfinished(cmd, test.result, &shared.RejectsFile{})
		if got := out.String(); !strings.Contains(got, "run the command again") || !strings.HasSuffix(got, test.want) {
			t.Errorf("got %q, want it to end with %q", got, test.want)
		}
	}
}
