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
		{client.ImportResult{Accepted: 2}, "the next run will not cover this run\nto take this back: risknet list undo 51-57\n"},
		{client.ImportResult{Accepted: 2, LacksUndo: true}, "each as a false report: risknet list undo 51-57 --as-errors\n"},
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

// If the protocol lacks undo, --as-errors can still end the new listings, but each then counts as a
// false report.
func TestUndoNeedsProtocolWithUndo(t *testing.T) {
	plan := &client.UndoPlan{NewListings: client.CodeCount{12: 3000}}
	for _, test := range []struct {
		name     string
		protocol uint32
		options  undoOptions
		want     string // substring of the error; empty for success
	}{
		{"an undo", client.UndoProtocol, undoOptions{}, ""},
		{"an undo under an older protocol", client.UndoProtocol - 1, undoOptions{}, "--as-errors to end the 3,000 new listings. Each counts as a false report"},
		{"--as-errors under an older protocol", client.UndoProtocol - 1, undoOptions{shouldEndAsErrors: true}, ""},
		{"--as-errors although undo is available", client.UndoProtocol, undoOptions{shouldEndAsErrors: true}, "omit --as-errors"},
		{"the hub suspends under any protocol", client.UndoProtocol - 1, undoOptions{suspend: true}, ""},
	} {
		err := test.options.validateProtocol(test.protocol, plan)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", test.name, err, test.want)
		}
	}
}
