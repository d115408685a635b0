//go:build guides

package desk_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

func proposeTermination(officer *desktest.Browser, form desktest.Page, changes ...string) desktest.Page {
	preview := previewTermination(officer, form, changes...)
	officer.Await(preview.Path, "Download the case")
	return officer.Post(preview.Path)
}

func TestCorrectedTerminationLeavesExactlyItsIdentifiers(t *testing.T) {
	site, officer, approver := startTeam(t)
	const otherPerson, cardAccount = "11010519491231002X", "102/6222023810001000008"
	form := openTermination(site, officer, desktest.Shop)
	neighbor := map[string]string{"company": desktest.Owner()["company"], "person": "110105194912310038"}
	site.Import("member-1", "merchant,company,person,code,purposes,advice,origin\n"+
		desktest.Second+","+neighbor["company"]+","+neighbor["person"]+",13,onboarding,step_up,own:terminations\n")
	used := map[string]risk.Kind{desktest.Shop: risk.KindMerchant, cardAccount[4:]: risk.KindCard}
	for i, step := range []struct {
		name    string
		changes []string
	}{
		{"the first form", []string{"person", otherPerson, "account", cardAccount}},
		{"another person and account", nil},
		{"the same form", nil},
		{"an emptied field", []string{"phone", ""}},
		{"a filled field", nil},
		{"another risk type, without the credit code", []string{"code", "12", "company", ""}},
		{"another key and person", []string{"code", "12", "person", otherPerson}},
	} {
		if strings.HasPrefix(step.name, "another key") {
			site.Stop()
			site.RotateKey()
			officer, approver = site.Start().SignIn("olga", "officers"), site.SignIn("arno", "approvers")
			form = officer.Get(form.Path)
		}
		proposal := proposeTermination(officer, form, step.changes...)
		if proposal.Has("Delete the file of the earlier case") != (i > 0) || i == 3 && !proposal.Has("earlier identifiers end: Phone") {
			t.Errorf("%s: the preview does not say what is replaced", step.name)
		}
		release(approver, proposal)

		named := desktest.Owner()
		for pair := range slices.Chunk(step.changes, 2) {
			named[pair[0]] = pair[1]
		}
		want := map[string]int{desktest.Shop: 1, neighbor["company"]: 1, neighbor["person"]: 1}
		used[neighbor["person"]] = risk.KindPerson
		for name, value := range named {
			if kind, err := risk.ParseKind(name); err == nil && value != "" {
				used[value] = kind
				want[value]++
			}
		}
		if named["account"] == cardAccount {
			want[cardAccount[4:]] = 1
		}
		for value, kind := range used {
			if got := currentListings(site, kind, value); len(got) != want[value] {
				t.Fatalf("%s: %s %s has %d listings, want %d", step.name, kind, value, len(got), want[value])
			}
		}
	}

	listing, err := risk.ParseItemID(currentListings(site, risk.KindPerson, otherPerson)[0].Id)
	site.Must(err)
	proposal := proposeTermination(officer, form)
	hub, err := client.NewAuthor(t.Context(), site.Client("hub"))
	site.Must(err)
	_, err = client.Suspend(t.Context(), hub, risk.ItemSuspend, "", listing)
	site.Must(err)
	site.Check("member-1", "merchant", desktest.Shop)
	wantNotOn(t, approver.Get(proposal.Path).Want(200, "the hub has suspended"), `id="release"`)
	officer.Await(previewTermination(officer, form).Path, "the hub has suspended").Want(400, `name="person"`)
}

func TestTerminationLeadsThePagesUnlessPaymentsAreAffected(t *testing.T) {
	site, officer, approver := startTeam(t)
	owner := desktest.Owner()
	watched, err := site.Client("member-1").ListedSubject(t.Context(), risk.KindPerson, owner["person"])
	site.Must(err)
	_, err = site.Client("member-1").WatchSubjects(t.Context(), risk.KindPerson, watched.Tokens)
	site.Must(err)
	form := openTermination(site, officer, desktest.Shop)
	site.Note("charged_back", "T-"+desktest.Shop[5:])
	release(approver, proposeTermination(officer, form))
	officer.Await("merchants", ">Terminated<")
	inbox := officer.Await("inbox?all=no", "matches a terminated merchant")

	verdicts := func() map[string]string {
		pages := map[string]desktest.Page{
			"subject":    officer.Get(inbox.Find(`/(about\?subject=person[^"]+)"`)),
			"check":      officer.Post("ask", "role", "payee", "kind", "person", "value", owner["person"]),
			"onboarding": officer.Post("ask", "role", "payee", "kind", "person", "value", owner["person"], "purpose", "onboarding"),
		}
		texts := map[string]string{}
		for name, page := range pages {
			texts[name] = page.Find(`(?s)class="card verdict"(.*?)</section>`)
		}
		return texts
	}
	for name, verdict := range verdicts() {
		if !strings.Contains(verdict, "has terminated a merchant") || strings.Contains(verdict, "advice allow") {
			t.Errorf("the %s page opens with %s", name, verdict)
		}
	}
	site.Import("hub", "person\n"+owner["person"]+"\n")
	site.Check("member-1", "merchant", desktest.Shop)
	for name, verdict := range verdicts() {
		if strings.Contains(verdict, "has terminated a merchant") || !strings.Contains(verdict, `class="advice `) {
			t.Errorf("with a payment listing, the %s page opens with %s", name, verdict)
		}
	}
}
