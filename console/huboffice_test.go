package console_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/testkit/await"
)

// hubOffice is a network whose hub has two employees, ann and bea. Each has her own key and client.
type hubOffice struct {
	t        *testing.T
	network  *testNetwork
	ann, bea *client.Client
}

func newHubOffice(t *testing.T) *hubOffice {
	t.Helper()
	network := newNetwork(t, 2)
	office := &hubOffice{t: t, network: network}
	for i, employee := range []**client.Client{&office.ann, &office.bea} {
		profile, err := client.LoadProfile(network.Plan.Profiles["hub"])
		if err != nil {
			t.Fatal(err)
		}
		profile.SigningKey, profile.CosigningKeys = append([]string{profile.SigningKey}, profile.CosigningKeys...)[i], nil
		profile.Outbox = filepath.Join(t.TempDir(), "outbox.ndjson")
		if *employee, err = client.Dial(profile, ""); err != nil {
			t.Fatal(err)
		}
		t.Cleanup((*employee).Close)
	}
	return office
}

// startConsole starts an employee's console, with a private copy of the hub's openings.txt. That
// file maps reporter ids to institution names.
func (office *hubOffice) startConsole(employee *client.Client) *console.Console {
	office.t.Helper()
	dir := office.t.TempDir()
	text, err := os.ReadFile(filepath.Join(office.network.Plan.Dir, "profiles", "openings.txt"))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "openings.txt"), text, 0o600)
	}
	if err != nil {
		office.t.Fatal(err)
	}
	return office.network.serve(employee, dir)
}

func TestRuleActivationWithTwoSigners(t *testing.T) {
	office := newHubOffice(t)
	ann, bea := openLink(t, office.startConsole(office.ann), "rules"), openLink(t, office.startConsole(office.bea), "drafts")
	ruleSource := "id: large-today\nphase: [pre]\nwhen: payment.currency == \"CNY\" && payment.amount > 50000000\nadvice: limit\nreason: {en: Large., zh: 大额。}\n"
	page := ann.postFile(200, "rules/edit", "rule.yaml", []byte(ruleSource), "do", "publish")
	wantTexts(t, page, `aria-current="true">1. Shadow mode`)
	page = ann.get(200, "rules/change?do=activate&version=2&stage=everywhere")
	wantTexts(t, page, "activates rule set 2", "1 rule added: large-today", "A second person must sign this", "not run yet")
	wantTexts(t, ann.post(200, "rules/change", "do", "activate", "active", "1", "version", "2", "why", "case 2026-17"), "Still to sign", "case 2026-17")

	page = bea.get(200, "drafts")
	wantTexts(t, page, "activates rule set 2", "case 2026-17", "you")
	id := textBetween(t, page, `/drafts/`, `"`)
	page = bea.get(200, "drafts/"+id)
	wantTexts(t, page, "replacing rule set 1", "rule large-today advises limit when", "<th>Before</th><th>After</th>", "large-today</td><td>is new")
	// The action "both" signs and sends. The field "read" holds a hash of the commands that were
	// shown.
	wantTexts(t, bea.post(200, "drafts/"+id, "do", "both", "read", textBetween(t, page, `name="read" value="`, `"`)), "Sent and recorded in the ledger")
	wantTexts(t, ann.get(200, "rules"), "Rule set 2, in force", "large-today")
	wantTexts(t, ann.get(200, "rules/compare"), "1 rule added: large-today")
	wantTexts(t, ann.get(200, "rules/change?do=restore&version=1"), "rolls back to rule set 1", "large-today</td><td>ends")

	switchOffForm := []string{"do", "off", "active", "2", "rule", "large-today", "hours", "2"}
	shownHash := shownValuesHash(t, bea.post(200, "rules/change", switchOffForm...))
	changedForm := append(slices.Clone(switchOffForm[:len(switchOffForm)-1]), "3", "read", shownHash)
	wantTexts(t, bea.post(400, "rules/change", changedForm...), "nothing has been signed", "turns off rule large-today in rule set 2 for 3h")
	wantTexts(t, bea.post(200, "rules/change", append(switchOffForm, "read", shownHash)...), "off until")
	wantTexts(t, ann.post(200, "rules/change", "do", "restore", "active", "2", "version", "1"), "Rule set 1, in force")
	wantTexts(t, ann.post(400, "rules/change", "do", "restore", "active", "1", "version", "1"), "rule set 1 is already in force")
	await.Condition(t, "the start page to finish loading", func() bool {
		page = ann.get(200, "today")
		return !strings.Contains(page, "is still being read")
	})
	wantTexts(t, page, "Rule set 2 was activated.", "Rule large-today was turned off for up to 2 hours.", "Rolled back to rule set 1 from 2.", "member-1 was onboarded.")
	wantTexts(t, ann.get(200, "today.csv"), "Rule set 2 was activated.")
}

// textBetween returns the text between the first occurrence of before and the next occurrence of
// after.
func textBetween(t *testing.T, page, before, after string) string {
	t.Helper()
	_, rest, hasStart := strings.Cut(page, before)
	text, _, hasEnd := strings.Cut(rest, after)
	if !hasStart || !hasEnd {
		t.Fatalf("the page lacks %q: %s", before, page)
	}
	return text
}
