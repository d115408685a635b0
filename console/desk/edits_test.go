//go:build guides

package desk_test

import (
	"html"
	"maps"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// formAddress returns where the page's form with this parameter is sent.
func formAddress(page desktest.Page, parameter string) string {
	return html.UnescapeString(page.Find(`action="/desk/([^"]*[?;]` + parameter + `=[^"]*)"`))
}

func TestEditChangesOnlyItsFieldsAndNeverAColleagues(t *testing.T) {
	site, officer, approver := startTeam(t)
	site.Report("member-1", desktest.Second)
	officer.Await(report(officer, "value", desktest.Shop, "note", "ring", "reference", "case 17", "expires", inDays(150)).Path, "The report was submitted")
	listing := currentListings(site, risk.KindMerchant, desktest.Shop)[0]
	want := client.ListingFields(listing)
	edit := html.UnescapeString(officer.Get("listings/" + listing.Id).Find(`(listings/[0-9.]+/edit[^"]+)"`))
	form := formAddress(officer.Get(edit).Want(200, `value="case 17"`), "basis")
	propose := func(changes ...string) desktest.Page {
		return officer.Post(formAddress(officer.Post(form, changes...).Want(200, "→"), "form"))
	}
	shortening, other := propose("expires", inDays(10), "note", "ring", "level", "1"), propose("note", "other")
	again := officer.Upload("report", "value", desktest.Shop, "kind", "merchant", "code", "12", "level", "1", "expires", inDays(30))
	officer.Await(again.Path, "To be listed").Want(200, "ring → (empty)", "case 17 → (empty)", "Expires "+inDays(150))
	reported := officer.Post(officer.Await(officer.Upload("report",
		"value", desktest.Shop, "kind", "merchant", "code", "12", "level", "1", "expires", inDays(20)).Path, "To be listed").Path)

	release(approver, shortening, inDays(150)+" → "+inDays(10))
	want["expires"] = inDays(10)
	if got := client.ListingFields(currentListings(site, risk.KindMerchant, desktest.Shop)[0]); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, proposal := range []desktest.Page{other, reported} {
		wantNotOn(t, approver.Get(proposal.Path).Want(200, outdated), `id="release"`)
	}
	officer.Post(form, "note", "late").Want(400, outdated, `value="late"`)
	subject := officer.Get(edit).Find(`subject=([a-z0-9~.]+)`)
	officer.Get("report?subject="+subject).Want(200, `value="12" selected`, `value="case 17"`, `value="`+inDays(10)+`"`)
}

func TestExceptionWithOtherAdviceIsReplacedOnlyAfterAQuestion(t *testing.T) {
	_, officer, approver := startTeam(t)
	unaware := proposeException(officer, desktest.Shop, "observe")
	release(approver, proposeException(officer, desktest.Shop, "deny"))
	wantNotOn(t, approver.Get(unaware.Path).Want(200, outdated), `id="release"`)
	question := proposeException(officer, desktest.Shop, "allow").Want(200, "Nothing changes until you confirm", "Current exception")
	release(approver, officer.Post(formAddress(question, "form")))
}

func TestUndoOfACorrectedTerminationRestoresTheEarlierCase(t *testing.T) {
	site, officer, approver := startTeam(t)
	const otherPerson = "11010519491231002X"
	form := openTermination(site, officer, desktest.Shop)
	release(approver, proposeTermination(officer, form, "person", otherPerson))
	earlier := currentListings(site, risk.KindMerchant, desktest.Shop)[0]
	release(approver, proposeTermination(officer, officer.Get(form.Path).Want(200, `value="TM-17"`)))
	newest := officer.Await("listings?view=uploads", "undo?range=").Find(`undo\?range=([0-9-]+)`)
	release(approver, officer.Post("undo", "range", newest))
	got := currentListings(site, risk.KindMerchant, desktest.Shop)
	if len(got) != 1 || got[0].Id != earlier.Id || len(got[0].Identifiers) != len(earlier.Identifiers) {
		t.Errorf("got %v, want %v", got, earlier)
	}
	if len(currentListings(site, risk.KindPerson, otherPerson)) != 1 || len(currentListings(site, risk.KindPerson, desktest.Owner()["person"])) != 0 {
		t.Error("the earlier person is not the listed one")
	}
}
