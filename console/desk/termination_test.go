//go:build guides

package desk_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// openTermination returns the form of a merchant that has a payment.
func openTermination(site *desktest.Site, officer *desktest.Browser, merchant string) desktest.Page {
	site.Pay(desktest.Payment("T-"+merchant[5:], merchant, 1))
	return officer.Get(openMerchant(officer, merchant).Find(`/(terminate\?subject=[^"]+)"`)).Want(200)
}

// previewTermination submits a form with the owner's identifiers. changes are pairs of names and values.
func previewTermination(officer *desktest.Browser, form desktest.Page, changes ...string) desktest.Page {
	values := desktest.Owner()
	maps.Copy(values, map[string]string{"merchant": desktest.Shop, "code": "13", "reference": "TM-17", "expires": form.Find(`name="expires" value="([^"]+)"`)})
	for pair := range slices.Chunk(changes, 2) {
		values[pair[0]] = pair[1]
	}
	var pairs []string
	for name, value := range values {
		pairs = append(pairs, name, value)
	}
	return officer.Post(form.Path, pairs...)
}

func currentListings(site *desktest.Site, kind risk.Kind, value string) []*apiv1.Listing {
	listings, err := site.Client("member-2").Listings(site.T.Context(), kind, value, site.Network.Node("n1").Head().Size)
	site.Must(err)
	return slices.DeleteFunc(listings, func(l *apiv1.Listing) bool { return l.EndedAtMs != 0 })
}

func TestTerminationNeedsTwoPersonsAndItsRowMovesTheCase(t *testing.T) {
	site, officer, approver := startTeam(t)
	owner := desktest.Owner()
	preview := previewTermination(officer, openTermination(site, officer, desktest.Shop))
	officer.Await(preview.Path, "Download the case")
	row := officer.Get(preview.Path + "/row.csv").Want(200).HTML
	proposal := officer.Post(preview.Path).Want(200, waiting)
	site.WantOnboarding("member-2", "allow")
	officer.Post(proposal.Path+"/release", "seen", "").Want(403)
	wantNotOn(t, site.SignIn("vera", "viewers").Get(proposal.Path), owner["person"])

	officer.Get(proposal.Path + "/row.csv").Want(404)
	wantNotOn(t, release(approver, proposal, append(slices.Collect(maps.Values(owner)), desktest.Shop, "TM-17")...), "Download the case")
	site.SignIn("otto", "officers").Get(proposal.Path + "/row.csv").Want(404)
	proposer := site.SignIn("olga", "officers") // in a new session
	if got := proposer.Get(proposer.Get(proposal.Path).Find(`/(proposals/\w+/row.csv)"`)).Want(200).HTML; got != row {
		t.Errorf("after the approval, the proposer gets %q, want %q", got, row)
	}
	site.WantOnboarding("member-2", "step_up")
	if got := site.Check("member-2", "payee.merchant", desktest.Shop); got.Advice != "allow" || got.Settlement != "" {
		t.Errorf("the termination affects a payment: %v", got)
	}
	wantInTrail(site, 1, `"act":"merchant.terminate","step":"released"`)
	wantNotStored(site, "880001", "M000100Y43", owner["person"], "4400771234", owner["phone"])
	before := currentListings(site, risk.KindPerson, owner["person"])

	site.Stop()
	site.RotateKey()
	officer, approver = site.Start().SignIn("olga", "officers"), site.SignIn("arno", "approvers")
	release(approver, report(officer, "file", row)) // under another name, and with other defaults
	after := currentListings(site, risk.KindPerson, owner["person"])
	if len(before) != 1 || len(after) != 1 || after[0].Epoch != 2 || after[0].ExpiresAtMs != before[0].ExpiresAtMs ||
		after[0].Purposes != "onboarding" || after[0].Code != 13 || len(after[0].Identifiers) != 5 {
		t.Fatalf("the case has not moved to the new key:\nbefore: %v\nafter: %v", before, after)
	}
	site.Decide(&risk.CloseEpoch{Epoch: 1})
	site.WantOnboarding("member-2", "step_up")
}

func TestTerminationFormRefusesBadInputAndKeepsIt(t *testing.T) {
	site, officer, _ := startTeam(t)
	site.Decide(&risk.SetMaxLifetimes{Lives: []risk.MaxLifetime{{Code: 2, Days: 30}, {Code: 12, Days: 400}, {Code: 13, Days: 400}}})
	form := openTermination(site, officer, desktest.Shop)
	if got := form.Find(`name="expires" value="([^"]+)"`); got < inDays(397) || got > inDays(400) {
		t.Errorf("the form offers %s, but the hub's limit is 400 days", got)
	}
	for _, c := range []struct{ field, value, label string }{
		{"merchant", desktest.Second, "Merchant number"},
		{"reference", " ", "Case number"},
		{"person", "", "ID number"},
		{"company", "91350100M000100Y44", "Unified social credit code"},
		{"person", "name/Zhang San", "ID number"},
		{"account", "12", "Settlement account"},
		{"code", "1004", "Risk type"},
		{"code", "2", "Last day of the listing"},
		{"expires", inDays(500), "Last day of the listing"},
	} {
		page := previewTermination(officer, form, c.field, c.value).Want(400, desktest.Owner()["phone"])
		if fault := page.Find(`(?s)role="alert">(.*?)</div>`); !strings.Contains(fault, c.label) {
			t.Errorf("%s=%s: the error does not name the field: %s", c.field, c.value, fault)
		}
	}
	past := previewTermination(officer, form, "expires", inDays(-2))
	officer.Await(past.Path, `role="alert"`)
	wantNotOn(t, officer.Post(past.Path), waiting)
	officer.Await(previewTermination(officer, form, "phone", "", "company", "", "expires", inDays(20), "code", "2").Path, "Download the case")
}

func TestTerminationsLeaveOtherReportsAlone(t *testing.T) {
	site, officer, approver := startTeam(t)
	terminate := func(merchant string) {
		preview := previewTermination(officer, openTermination(site, officer, merchant), "merchant", merchant, "code", "12")
		officer.Await(preview.Path, "Download the case")
		release(approver, officer.Post(preview.Path))
	}
	reportOne(officer, desktest.Shop)
	terminate(desktest.Shop)
	wantStopped(site, "member-2", desktest.Shop, true)
	terminate(desktest.Shop) // a repeat
	terminate(desktest.Second)
	if got := currentListings(site, risk.KindPerson, desktest.Owner()["person"]); len(got) != 2 {
		t.Errorf("want one case for each of the owner's two merchants, got %v", got)
	}
	wantStopped(site, "member-2", desktest.Second, false)
	release(approver, report(officer, "value", desktest.Second))
	wantStopped(site, "member-2", desktest.Second, true)
	site.WantOnboarding("member-2", "step_up")
}

func TestTaskAboutAnOwnerShowsTheMerchant(t *testing.T) {
	t.Parallel()
	site, owner := desktest.New(t), desktest.Owner()
	site.WriteMerchants(0)
	table := fmt.Sprintf("商户号,商户名称,法人身份证号,法人手机,联系电话\n0102/880001,%s,%s,%s,\n0102/880002,%s,无,,\n", desktest.ShopName, owner["person"], owner["phone"], desktest.SecondName)
	site.Must(os.WriteFile(site.Config.Merchants.File, []byte(table), 0o600))
	officer, approver := site.Start().SignIn("olga", "officers"), site.SignIn("arno", "approvers")
	watch := officer.Post("inbox-watch", "kind", "phone", "values", table).Want(200, waiting, "other kinds are left out")
	approver.Post(watch.Path+"/release", "seen", approver.Get(watch.Path).Find(seen)).Want(200, "other kinds are left out")

	site.Import("member-2", "merchant,phone,purposes,advice\n0305/1,"+owner["phone"]+",onboarding,step_up\n")
	inbox := officer.Await("inbox?all=no", "Your merchant: "+desktest.Shop).Want(200, desktest.ShopName, "concerns only onboarding", "changed hands")
	wantNotOn(t, inbox.Want(200, "listed for onboarding only"), desktest.SecondName, "a terminated merchant")
	officer.Get(inbox.Find(`/(listings/[\d.]+)"`)).Want(200, "concerns only onboarding", "changed hands")
	officer.Get(inbox.Find(`/(about\?subject=phone[^"]+)"`)).Want(200, "Onboarding only", "changed hands")

	site.Import("hub", "phone\n"+owner["phone"]+"\n")
	await.Condition(t, "the task concerns payments too", func() bool { return !officer.Get("inbox?all=no").Has("concerns only onboarding") })
	wantNotStored(site, owner["person"], owner["phone"])
}
