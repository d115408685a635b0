package client_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// An unreadable line could refer to a subject that is still listed.
func TestSyncLiftsNothingAfterUnreadableLine(t *testing.T) {
	const oldList = "102/6222020200112233\n102/6222020200112241\n102/6222020200112258\n"
	for name, c := range map[string]struct {
		line    string
		isError bool
	}{
		"a number with an exponent":          {"102/6.22202E+15", true},
		"a rounded number":                   {"102/6222020200112230000", true},
		"a masked number":                    {"102/622202******2258", true},
		"a number without its bank":          {"6222020200112258", true},
		"a line that is too long":            {strings.Repeat("1", 70_000), true},
		"a placeholder":                      {"102/NULL", false},
		"a text for a missing value":         {"N/A", false},
		"a footer":                           {"共2条", false},
		"an empty line and a comment":        {"\n# 102/6222020200112258", false},
		"an account that the list still has": {"102/6222020200112233", false},
	} {
		network := newNetwork(t)
		source := newSource(t, network, risk.KindAccount, "origin", "copy:feed")
		source.importList(oldList)
		got := source.syncList("102/6222020200112233\n102/6222020200112241\n" + c.line + "\n")
		linesErr, isError := errors.AsType[*client.UnreadableLinesError](got.err)
		if isError != c.isError || !isError && (got.err != nil || got.Lifted != 1) {
			t.Errorf("%s: lifted %d (%v)", name, got.Lifted, got.err)
		}
		// Dropped counts the listings that are missing from the file. They must be kept.
		if isError && (got.Lifted != 0 || linesErr.Dropped != 1 || linesErr.Lines[0] != 3 || len(network.currentListings(t)) != 3) {
			t.Errorf("%s: lifted %d, %+v", name, got.Lifted, linesErr)
		}
	}
}
