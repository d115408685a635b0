package client_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// possibleMeanings formats the interpretations of a query: numbers and IDs first, then identifier
// kinds.
func possibleMeanings(s client.SearchText) string {
	var parts []string
	for _, part := range []struct{ name, value string }{{"listing", s.Listing}, {"entry", s.Entry}, {"id", s.ID}, {"order", s.Order}} {
		if part.value != "" {
			parts = append(parts, part.name+" "+part.value)
		}
	}
	if s.NeedsConfirmation { // may be personal data, so the user is asked first
		parts = append(parts, "after confirmation")
	}
	if s.IsIdentifier {
		parts = append(parts, "identifier")
	}
	for _, kind := range s.Kinds {
		parts = append(parts, kind.String())
	}
	return strings.Join(parts, ", ")
}

func TestParseSearchInterpretations(t *testing.T) {
	for text, want := range map[string]string{
		"4200002817202600576":       "entry 4200002817202600576, order 4200002817202600576, device, mini_program",
		"=\"4200002817202600576\"":  "entry 4200002817202600576, order 4200002817202600576, device, mini_program",
		"4200 0028 1720 2600 576 .": "entry 4200002817202600576, order 4200002817202600576, after confirmation, device, mini_program", // its first four groups are a valid card number
		"T-1":                       "order T-1, device, mini_program",
		"PO/2026/17":                "order PO/2026/17, device, mini_program",
		"18,207":                    "entry 18207, order 18207, device, mini_program",
		"12.7。":                     "listing 12.7",
		"“１２．０”.":                   "listing 12.0",

		"138 0013 8000":      "entry 13800138000, order 13800138000, after confirmation, phone, device, mini_program",
		"１３８００１３８０００":        "entry 13800138000, order 13800138000, after confirmation, phone, device, mini_program",
		"4111111111111111":   "entry 4111111111111111, order 4111111111111111, after confirmation, card, device, mini_program",
		"11010519491231002x": "order 11010519491231002x, after confirmation, person, device, mini_program",
		"91350100M000100Y43": "order 91350100M000100Y43, after confirmation, company, agent, device, mini_program",

		"+86 138 0013 8000": "identifier, phone, device, mini_program",
		"0102／4711，":        "identifier, merchant, account, terminal, store, device, mini_program",
		"a@example.org":     "identifier, email, device, mini_program",
		"192.0.2.1":         "identifier, ip, device, mini_program",
		"example.org":       "identifier, domain, device, mini_program",
		"name/张三":           "identifier, person, company, agent, merchant, account, terminal, store, device, mini_program",

		"0102/990123":            "identifier, merchant, account, terminal, store, device, mini_program",
		"merchant 0102/990123":   "identifier, merchant",
		"商户号：0102/4711":          "identifier, merchant",
		"商户0102/4711":            "identifier, merchant",
		"terminal no. 0102/4711": "identifier, terminal",
		"phone 138 0013 8000":    "identifier, phone",
		"email a@example1.org":   "identifier, email",
		"order 138 0013 8000":    "order 13800138000",
		"订单号 T-1":                "order T-1",
		"Listing 12.7":           "listing 12.7",
		"entry 135":              "entry 135",
		"bank 4711":              "order bank 4711, device, mini_program",

		"0193f0e2a1b2deadbeef000000000007": "id 0193f0e2a1b2deadbeef000000000007, order 0193f0e2a1b2deadbeef000000000007, device, mini_program",
		"member-2":                         "order member-2, device, mini_program",
		"招商银行":                             "device, mini_program",
		"Zhang San":                        "device, mini_program",
	} {
		if list, err := client.ParseSearch(text); err != nil || len(list) != 1 || possibleMeanings(list[0]) != want {
			t.Errorf("%s: got %v (%v), want %s", text, list, err, want)
		}
	}
}

func TestWholeLineMayBeAnOrderNumber(t *testing.T) {
	for text, want := range map[string]string{
		"12.7": "12.7", "订单001": "订单001", "退款-7": "退款-7",
		"T-1": "", "招商银行": "", "订单 001": "", "订单13800138000": "", "商户0102/4711": "", "13800138000": "",
	} {
		if list, err := client.ParseSearch(text); err != nil || list[0].WholeOrder != want {
			t.Errorf("%s: got %+v (%v), want %q", text, list, err, want)
		}
	}
}

func TestEachLineIsSearchedSeparately(t *testing.T) {
	list, err := client.ParseSearch("\r\n T-1 \r\n\n'T-2\nT-1.\n")
	if err != nil || len(list) != 2 || list[0].Order != "T-1" || list[1].Order != "T-2" {
		t.Errorf("got %v (%v)", list, err)
	}
	for text, want := range map[string]string{" \n\u200b": "q: the search is empty", "4.2E+27": "rounded by a spreadsheet", strings.Join(strings.Split("abcdefghijk", ""), "\n"): "more than 10 lines"} {
		if _, err := client.ParseSearch(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestLineWithSeveralNumbersIsSplit(t *testing.T) {
	for text, want := range map[string]string{
		"CON-1 S-1 F-1": "CON-1|S-1|F-1", "CON-1，S-1；F-1、T-2,T-3;T-4": "CON-1|S-1|F-1|T-2|T-3|T-4",
		"4200002817202600576,4200002817202600577": "4200002817202600576|4200002817202600577", "T-1 138 0013 8000": "",
		"CON-1 13800138000": "CON-1|13800138000", "138 0013 8000": "", "4111 1111 1111 1111": "", "110105 19491231 002X": "", "18,207": "", "T-1": "", "Zhang San": "", "招商银行 2": "",
	} {
		list, err := client.ParseSearch(text)
		if err != nil || len(list) != 1 {
			t.Fatalf("%s: %v (%v)", text, list, err)
		}
		numbers, err := list[0].SplitNumbers()
		var got []string
		for _, number := range numbers {
			got = append(got, number.Text)
		}
		if strings.Join(got, "|") != want || err != nil {
			t.Errorf("%s: got numbers %q (%v), want %s", text, got, err, want)
		}
	}
}

// A receipt is the code for looking up a complaint. People type it with dashes or spaces, in upper
// case or with full-width characters.
func TestReceiptIsRecognisedInAnyForm(t *testing.T) {
	id, err := client.ParseReceipt("0193f0e2a1b2deadbeef000000000007")
	for _, text := range []string{"0193F0E2-A1B2DEAD-BEEF0000-00000007", "０193f0e2 a1b2dead beef0000 00000007."} {
		if list, searchErr := client.ParseSearch(text); err != nil || searchErr != nil || list[0].Complaint != id.String() || list[0].ID != "0193f0e2a1b2deadbeef000000000007" {
			t.Errorf("%s: got %+v (%v, %v)", text, list, err, searchErr)
		}
	}
}
