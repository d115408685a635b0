package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

func (r *release) hasProtocol12Data() bool { return r.Protocol >= terminationsProtocol }

// protocol12Facts are values that useProtocol12 leaves in a node.
var protocol12Facts = []wantedFact{
	{"listing of " + terminatedMerchant, `{"state":"active","purposes":"onboarding","reference":"TM-1"}`},
	{"days of " + terminatedMerchant, `1700`},
	{"advice " + terminatedMerchant, `{"advice":"allow"}`},
	{"advice at onboarding", `{"advice":"step_up"}`},
	{"days of " + shortenedMerchant, `200`},
	{"days of " + extendedMerchant, `300`},
	{"advice " + appealedMerchant, `{"advice":"step_up"}`},
	{"advice " + clearedPhone, `{"advice":"allow","listed":false}`},
	{"listing ", `{"kind":"phone","code":12,"state":"lifted_error"}`},
	{"advice " + privateMerchant, `{"advice":"deny","listed":false}`},
	{"advice " + freedMerchant, `{"advice":"allow","listed":true}`},
	{"override", `{"kind":"merchant","advice":"allow","comment":"released"}`},
	{factFinalCounts, `{"delay_settlement":1}`},
}

// continueOnlinePayment expects an identity check without a device to clear only its own transaction id.
func (n *openedRelease) continueOnlinePayment(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	for _, step := range [][2]string{{onlinePayment, "allow"}, {"I-retry-4", "step_up"}} {
		answer := s.check(n.localClient, map[string]string{
			"payer.email": "retried@fixture.example", "payee.merchant": greyMerchant,
			"transaction_id": step[0], "phase": "in", "amount": "1000", "currency": "HKD",
		})
		if s.err != nil || answer.GetAdvice() != step[1] {
			t.Errorf("%s gets %s, want %s: %v", step[0], answer.GetAdvice(), step[1], s.err)
		}
	}
}

// importTermination imports the file that the release's console offered. It must continue the stored case.
func (n *openedRelease) importTermination(t *testing.T) {
	t.Helper()
	file, err := os.Open(filepath.Join(n.profiles, terminationFile))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	keys, err := n.hub.Keyring(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	template := client.NewReport(0, n.now())
	rows, err := template.OpenRows(file, n.now(), client.RowOptions{Format: client.FormatCSV})
	if err != nil {
		t.Fatal(err)
	}
	importer := client.Importer{Template: template, Keys: keys, To: n.author(t), Cases: true}
	if result, err := importer.Run(t.Context(), rows); err != nil || result.Read != 1 || result.Accepted+result.Rejected != 0 {
		t.Fatalf("got %+v, %v; want one row that lists nothing new", result, err)
	}
	listings, err := n.localClient.Listings(t.Context(), risk.KindPerson, terminatedOwner, 0)
	if err != nil || len(listings) != 1 || listings[0].Purposes != "onboarding" || len(listings[0].Identifiers) != 5 {
		t.Errorf("the owner has the listings %v, want one in a case of five: %v", listings, err)
	}
}
