//go:build guides

package desk_test

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

func TestFormsDoNotShareTheirOwnIdentifiers(t *testing.T) {
	site, officer, approver := startTeam(t)
	sent := report(officer, "value", desktest.Second, "category", desktest.Second, "note", "seen at "+desktest.Second, "reference", "AJ-880002")
	officer.Await(sent.Path, "The report was submitted")
	if got := currentListings(site, risk.KindMerchant, desktest.Second)[0]; got.Note != "seen at ***" || got.Reference != "AJ-***" || got.Category != "***" {
		t.Errorf("the report has the note %q and the case number %q", got.Note, got.Reference)
	}
	release(approver, proposeTermination(officer, openTermination(site, officer, desktest.Shop), "reference", "QT-880001-4400771234"), "QT-***-***")
	if got := currentListings(site, risk.KindMerchant, desktest.Shop)[0].Reference; got != "QT-***-***" {
		t.Errorf("the termination has the case number %q", got)
	}
}
