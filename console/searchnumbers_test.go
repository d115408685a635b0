package console_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Browsers join pasted lines into one, so each number in a line is searched separately.
func TestSearchSplitsLineIntoNumbers(t *testing.T) {
	node, web := nodeWithPayment(t)
	node.pastDecisions = &apiv1.ListDecisionsResponse{}
	for _, text := range []string{"T-404 T-405", "T-404，T-405", "T-404、T-405；"} {
		page, _ := web.searchFor(text)
		wantTexts(t, page, "“<bdi>T-404</bdi>”", "“<bdi>T-405</bdi>”")
	}
}

// An entry number with leading zeros must be parsed as decimal, not as octal.
func TestLedgerEntryIsFoundByNumber(t *testing.T) {
	_, auditor := startRealNodes(t)
	web := openConsole(t, auditor, "")
	if page, address := web.searchFor("01"); address != "ledger/1" {
		t.Errorf("got page %s, want ledger/1:\n%s", address, page)
	}
	page, _ := web.searchFor("0999999")
	wantTexts(t, page, "The latest ledger entry is ")
}

func TestSearchForUnknownListingIsNotAnError(t *testing.T) {
	member, _ := startRealNodes(t)
	page, _ := openConsole(t, member, "").searchFor("9999.0")
	wantTexts(t, page, "No results for")
	if strings.Contains(page, "cannot be searched") {
		t.Errorf("unknown listing is reported as a search error: %s", page)
	}
}
