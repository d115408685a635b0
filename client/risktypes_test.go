package client_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// importWithRiskTypes imports a table with risk codes, and returns the current listings as "KIND CODE ROLE
// ADVICE".
func importWithRiskTypes(t *testing.T, network *fakeNetwork, table risk.CodeTable, answer string, text string, fields ...string) (importOutcome, []string) {
	t.Helper()
	report := client.NewReport(0, time.Now())
	report.CodeTable = table
	for i := 0; i < len(fields); i += 2 {
		if err := report.Set(fields[i], fields[i+1]); err != nil {
			t.Fatal(err)
		}
	}
	rows, err := report.OpenRows(strings.NewReader(text), time.Now(), client.RowOptions{Format: client.FormatCSV})
	if err != nil {
		t.Fatal(err)
	}
	var got importOutcome
	prompts := 0
	im := client.Importer{Template: report, Keys: testKeyring(t, 1), To: network.author(), Cases: true, Reject: func(r client.Reject) error {
		got.rejects = append(got.rejects, r)
		return nil
	}}
	if answer != "" {
		im.AskCodeTable = func(e *client.AmbiguousTypeError) (risk.CodeTable, error) {
			if prompts++; prompts > 1 {
				t.Errorf("the user is asked a second time: %v", e)
			}
			if answer == "nothing" {
				return 0, e
			}
			return risk.ParseCodeTable(answer)
		}
	}
	got.ImportResult, got.err = im.Run(t.Context(), rows)
	var listings []string
	for key, id := range network.links {
		l, err := risk.ReadListing(id, network.records[string(risk.ListingRecordKey(id))])
		if err != nil {
			t.Fatal(err)
		}
		body, err := risk.DecodeListingBody(network.bodies[l.Rev].Data)
		if err != nil {
			t.Fatal(err)
		}
		listings = append(listings, fmt.Sprintf("%s %d %s %s", key.Kind, key.Code, body.Part, body.Action))
	}
	slices.Sort(listings)
	return got, listings
}

func TestRiskTypeTableIsResolved(t *testing.T) {
	const card = "6222021234567890128"
	for name, c := range map[string]struct {
		table         risk.CodeTable
		answer        string // the user's choice; "nothing" means no answer
		text          string
		fields        []string
		listings      string
		wantError     string // expected import error or reject reason
		wantAmbiguous int    // number of ambiguous records
	}{
		"no prompt is configured":                 {text: "card,code\n" + card + ",09\n", listings: "card 9 suspect deny", wantAmbiguous: 1},
		"no prompt, and a victim's code":          {text: "card,phone,code\n" + card + ",13800138000,04\n", wantError: "may describe a victim"},
		"no prompt, and a victim among merchants": {text: "merchant,card,code\n0102/A,,04\n," + card + ",04\n", listings: "merchant 4 suspect deny", wantError: "may describe a victim"},
		"the user does not answer": {answer: "nothing", text: "card,code\n" + card + ",04\n",
			wantError: "04 is Selling stolen goods or transferring illicit funds (销赃或协助转移赃款) for merchants, and Lost or stolen card (victim) (失窃卡（受害人信息）) for persons"},
		"the user does not answer about the third row": {answer: "nothing", text: "card,phone,code\n" + card + ",,赌博\n,13800138000,\n,13800138001,9\n", wantError: "specify whether the list uses merchant or person risk types"},
		"the user chooses the table for persons": {answer: "person", text: "card,phone,code\n" + card + ",,赌博\n,13800138000,\n,13800138001,9\n,13800138002,8\n",
			listings: "card 46 suspect deny, phone 1008 victim step_up, phone 1009 suspect deny, phone 99 suspect deny"},
		"the user chooses the table for merchants":      {answer: "merchant", text: "card,code\n" + card + ",04\n", listings: "card 4 suspect deny"},
		"the user chooses the table for a default type": {answer: "person", text: "card\n" + card + "\n", fields: []string{"code", "8"}, listings: "card 1008 victim step_up"},
		"an ambiguous name in the table for persons":    {answer: "person", text: "card,code\n" + card + ",虚假申请\n", wantError: "write 虚假申请（受害人信息） or 虚假申请（嫌疑人信息）"},
		"the table for merchants":                       {table: risk.MerchantTable, answer: "nothing", text: "card,code\n" + card + ",04\n", listings: "card 4 suspect deny"},
		"the table for persons":                         {table: risk.PersonTable, answer: "nothing", text: "card,code\n" + card + ",04\n", listings: "card 1004 victim step_up"},
		"the name of a type":                            {answer: "nothing", text: "card,code\n" + card + ",失窃卡（受害人信息）\n", listings: "card 1004 victim step_up"},
		"a case with two identifiers of one person": {table: risk.PersonTable, text: "card,phone,code\n" + card + ",13800138000,10\n",
			listings: "card 1010 victim step_up, phone 1010 victim step_up"},
		"a type for suspects":                        {table: risk.PersonTable, text: "card,code\n" + card + ",07\n", listings: "card 1007 suspect deny"},
		"a merchant with a phone":                    {answer: "nothing", text: "merchant,phone,code\n48021000/898440358120181,13800138000,04\n", listings: "merchant 4 suspect deny, phone 4 suspect deny"},
		"a code only in the merchant table":          {answer: "nothing", text: "card,code\n" + card + ",46\n", listings: "card 46 suspect deny"},
		"no type":                                    {answer: "nothing", text: "card\n" + card + "\n", listings: "card 99 suspect deny"},
		"a default type":                             {answer: "nothing", text: "card\n" + card + "\n", fields: []string{"code", "8"}, wantError: "specify whether the list uses merchant or person risk types"},
		"a stricter advice for a victim":             {table: risk.PersonTable, text: "card,code\n" + card + ",04\n", fields: []string{"advice", "hold_funds", "level", "1"}, listings: "card 1004 victim step_up"},
		"the type of a victim with the role suspect": {table: risk.PersonTable, text: "card,code,role\n" + card + ",04,suspect\n", wantError: "role: set to suspect, but risk type 1004 describes victims"},
	} {
		got, listings := importWithRiskTypes(t, newNetwork(t), c.table, c.answer, c.text, c.fields...)
		errText, chinese := "", ""
		if got.err != nil {
			errText, chinese = got.err.Error(), problem.Chinese(got.err)
		} else if len(got.rejects) > 0 {
			errText, chinese = got.rejects[0].Reason, got.rejects[0].InChinese
		}
		if strings.Join(listings, ", ") != c.listings || c.wantError == "" != (errText == "") || !strings.Contains(errText, c.wantError) {
			t.Errorf("%s: got %q, %q; want %q, %q", name, listings, errText, c.listings, c.wantError)
		}
		if hasNoAnswer := c.answer == "nothing" && c.wantError != ""; hasNoAnswer != (got.err != nil) {
			t.Errorf("%s: the import ended with %v", name, got.err)
		}
		if errText != "" && chinese == "" {
			t.Errorf("%s: the error %q has no Chinese text", name, errText)
		}
		ambiguous := 0
		if got.AmbiguousCodes != nil {
			ambiguous = got.AmbiguousCodes.Records[9]
		}
		if ambiguous != c.wantAmbiguous {
			t.Errorf("%s: got %d ambiguous records, want %d", name, ambiguous, c.wantAmbiguous)
		}
	}
}

// Reimporting with the right table and --sync ends the listings from the wrong table.
func TestSyncEndsListingsOfOtherRiskTable(t *testing.T) {
	network := newNetwork(t)
	for _, c := range []struct {
		table risk.CodeTable
		want  string
	}{{risk.MerchantTable, "4"}, {risk.PersonTable, "1004"}} {
		report := client.NewReport(0, time.Now())
		report.CodeTable = c.table
		rows, err := report.OpenRows(strings.NewReader("card,code\n6222021234567890128,04\n"), time.Now(), client.RowOptions{Format: client.FormatCSV})
		if err != nil {
			t.Fatal(err)
		}
		// Standing supplies the current listings, and Past the earlier ones.
		im := client.Importer{Template: report, Keys: testKeyring(t, 1), To: network.author(), Standing: network, Past: network, Reporter: network.reporter, Source: "cards", Sync: true}
		if _, err := im.Run(t.Context(), rows); err != nil {
			t.Fatal(err)
		}
		var codes []string
		err = network.Export(t.Context(), false, func(l *apiv1.Listing) error {
			codes = append(codes, fmt.Sprint(l.Code))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Join(codes, " ") != c.want {
			t.Errorf("table %d: got codes %s, want %s", c.table, codes, c.want)
		}
	}
}
