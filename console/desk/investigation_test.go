package desk_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/testnet/desktest"
)

// openMerchant returns a merchant's page once its payments are counted.
func openMerchant(b *desktest.Browser, numberOrName string) desktest.Page {
	found := b.Await(b.Post("search", "q", numberOrName).Path, "<h2>Listings</h2>")
	return b.Await(found.Path, "Payments at your institution")
}

func wantNotOn(t *testing.T, page desktest.Page, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if page.Has(text) {
			t.Errorf("%s has %q", page.Path, text)
		}
	}
}

func wantNotStored(site *desktest.Site, texts ...string) {
	site.T.Helper()
	site.Must(filepath.WalkDir(site.Dir, func(path string, entry fs.DirEntry, err error) error {
		for _, text := range texts {
			if err == nil && !entry.IsDir() && strings.Contains(string(site.Read(path)), text) {
				site.T.Errorf("%s has %s", path, text)
			}
		}
		return err
	}))
}

func TestPageOfAnUnlistedMerchantShowsItsRing(t *testing.T) {
	t.Parallel()
	site := desktest.New(t)
	site.WriteMerchants(100_000)
	hold := site.PlantRing()
	site.Pay(desktest.Payment("R-1-1", desktest.Shop, 1)) // checked twice, and still one payment
	officer, viewer := site.Start().SignIn("olga", "officers"), site.SignIn("vera", "viewers")
	officer.Await("inbox?all=no", desktest.ShopName)

	page := openMerchant(officer, desktest.Shop).Want(200, desktest.ShopName, "1 of its 12 payments were confirmed as fraud", "3,600.00", "8.33%",
		"Payers: 12", "Devices: 12", "Large payees and widely shared payers or devices left out: 1.", "holds/"+hold.Id, "Open tasks")
	others := page.Find(`(?s)id="others"(.*?)</section>`)
	if second, third := strings.Index(others, desktest.SecondName), strings.Index(others, desktest.ThirdName); second < 0 || third < second {
		t.Errorf("want both other merchants, that with more payers first:\n%s", others)
	}
	wantNotOn(t, page, desktest.MarketName)
	if strings.Contains(page.HTML, "<Star>") {
		t.Error("a name is not escaped")
	}
	payment := officer.Get(page.Find(`(decisions/\w+)">` + desktest.FraudOrder + "<"))
	payment.Want(200, "Other payments by this payer", "R-2-5", desktest.SecondName, "M-5")
	wantNotOn(t, openMerchant(viewer, desktest.Shop).Want(200, "Payers: 12"), desktest.SecondName, "Other payees with the same")
	wantNotOn(t, viewer.Get(payment.Path).Want(200, "R-2-5"), desktest.SecondName)

	reportOne(officer, desktest.Third)
	others = openMerchant(officer, desktest.ShopName).Find(`(?s)id="others"(.*?)</section>`)
	if strings.Index(others, desktest.ThirdName) > strings.Index(others, desktest.SecondName) {
		t.Errorf("want the listed merchant first:\n%s", others)
	}
	for _, file := range []string{"inbox.csv", "holds.csv", "decisions.csv?all=yes"} {
		officer.Get(file).Want(200, "Merchant name", desktest.Shop+","+desktest.ShopName)
	}
	officer.Get("listings.csv?view=all").Want(200, desktest.ThirdName)
	if found := officer.Await(officer.Post("search", "q", "便民商店").Path, "Enter more of the name"); strings.Count(found.HTML, "about?subject=") != 20 {
		t.Errorf("got %d merchants for a name, want 20", strings.Count(found.HTML, "about?subject="))
	}
	officer.Post("exceptions", "kind", "merchant", "value", desktest.Shop, "advice", "deny", "until", inDays(5), "comment", "as 恒通数码(浦东), 880003").Want(200, waiting)
	wantNotStored(site, "鑫源", "恒通", "便民", "Lucky", "88000")
}

func TestTableOfMerchantsFollowsItsFile(t *testing.T) {
	t.Parallel()
	site := desktest.New(t)
	site.WriteMerchants(0)
	site.Config.People.Limits = team.Limits{Lookups: 1}
	site.AskHold("A-1", desktest.Shop)
	officer := site.Start().SignIn("olga", "officers")
	officer.Await("inbox?all=no", desktest.ShopName)

	site.Must(os.WriteFile(site.Config.Merchants.File, []byte("880001,无标题商行\n"), 0o600))
	officer.Await("inbox?all=no", "The merchant table cannot be read").Want(200, desktest.ShopName)
	site.Must(os.WriteFile(site.Config.Merchants.File, []byte("merchant,name\n880001,Renamed Shop\n880002,Renamed Too\n"), 0o600))
	wantNotOn(t, officer.Await("inbox?all=no", "Renamed Shop"), "The merchant table")
	wantNotStored(site, "无标题", "Renamed")

	officer.Await(officer.Post("search", "q", "renamed").Path, "Renamed Too")
	officer.Await(officer.Post("search", "q", "named").Path, "limit of 1 lookups a day")
}

func TestStartPageCountsWhatOnlyOthersHaveStopped(t *testing.T) {
	site, officer, _ := startTeam(t)
	const theirs, ours, both = "0102/THEIRS", "0102/OURS", "0102/BOTH"
	site.Report("member-2", theirs, both)
	site.Report("member-1", ours, both)
	wantStopped(site, "member-1", ours, true)
	var checks []*apiv1.CheckRequest
	for i, merchant := range []string{theirs, theirs, theirs, theirs, ours, both, desktest.Shop, theirs} {
		checks = append(checks, desktest.Payment(fmt.Sprint("T-", i), merchant, i))
	}
	checks[7].Payment.Mcc, checks[7].Payment.Country = "7995", "CN" // a rule stops bets at any merchant
	site.Pay(append(checks, desktest.Payment("T-0", theirs, 0))...)
	site.Note("confirmed_fraud", "T-0", "T-4")
	site.Note("charged_back", "T-1")
	site.Note("confirmed_good", "T-2", "T-7")
	officer.Await("inbox", "updated hourly").Want(200,
		"others reported</dt><dd>4</dd><dd>1,200.00 CNY", "confirmed fraud</dt><dd>2</dd><dd>600.00 CNY", "false positives</dt><dd>1</dd><dd>300.00 CNY")
}
