package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// fakePaymentHistory simulates an institution's payment history and listings.
type fakePaymentHistory struct {
	keys         *Keyring
	paid, listed []string // merchants
}

func (p *fakePaymentHistory) find(_ context.Context, req *apiv1.FindPaidRequest) (*apiv1.FindPaidResponse, error) {
	out := &apiv1.FindPaidResponse{SinceMs: 1_000}
	index := uint32(0)
	for token := range slices.Chunk(req.Tokens, len(risk.Token{})) {
		hasThisToken := func(merchant string) bool {
			lookup, err := p.keys.ListingToken(risk.KindMerchant, merchant)
			return err == nil && req.Kind == "merchant" && lookup.Token == risk.Token(token)
		}
		if slices.ContainsFunc(p.paid, hasThisToken) {
			out.Paid = append(out.Paid, index)
		}
		if slices.ContainsFunc(p.listed, hasThisToken) {
			out.Listed = append(out.Listed, index)
		}
		index++
	}
	return out, nil
}

// A forecast tells how many subjects of a list occur in our past payments and would be newly stopped.
func TestForecastCountsSubjectsWithPastPayments(t *testing.T) {
	keys, err := NewKeyring(&apiv1.KeyringResponse{Protocol: risk.ProtocolVersion, Keys: []*apiv1.TokenKey{{Epoch: 2, Secret: []byte(strings.Repeat("2", 32))}, {Epoch: 1, Secret: []byte(strings.Repeat("1", 32))}}})
	if err != nil {
		t.Fatal(err)
	}
	const header = "merchant,phone,list,role\n"
	manyMerchants := strings.Builder{}
	for i := range 2 * maxBatchTokens {
		fmt.Fprintf(&manyMerchants, "0102/M%d,,,\n", i)
	}
	history := &fakePaymentHistory{keys: keys, paid: []string{"0102/A", "0102/B", "0102/M1", "0102/M9000"}, listed: []string{"0102/B"}}
	for name, c := range map[string]struct {
		text           string
		subjects, paid uint64
		kind           risk.Kind
	}{
		"two merchants, one of them paid":                       {"0102/A,,,\n0102/C,,,\n", 2, 1, risk.KindMerchant},
		"a merchant that is already listed":                     {"0102/A,,,\n0102/B,,,\n", 2, 1, risk.KindMerchant},
		"a merchant in two records":                             {"0102/A,,,\n0102/A,,,\n", 1, 1, risk.KindMerchant},
		"a merchant and its phone in one record":                {"0102/A,13800138000,,\n", 1, 1, risk.KindMerchant},
		"a merchant and a phone in two records":                 {"0102/A,,,\n,13800138000,,\n", 2, 1, 0},
		"a merchant on the watch list, which stops no payments": {"0102/A,,watch,\n0102/C,,,\n", 1, 0, risk.KindMerchant},
		"a victim, whose payments are not stopped":              {"0102/A,,,victim\n0102/C,,,\n", 1, 0, risk.KindMerchant},
		"an invalid record":                                     {"0102/A,,grey,\n0102/C,,,\n", 1, 0, risk.KindMerchant},
		"more subjects than fit into one request":               {manyMerchants.String(), 2 * maxBatchTokens, 2, risk.KindMerchant},
	} {
		t.Run(name, func(t *testing.T) {
			template := NewReport(0, time.Now())
			rows, err := template.OpenRows(strings.NewReader(header+c.text), time.Now(), RowOptions{Format: FormatCSV})
			if err != nil {
				t.Fatal(err)
			}
			im := &Importer{Template: template, Keys: keys, Cases: true}
			s := newForecastSearch(im, history.find)
			if err := s.readList(t.Context(), im, rows); err != nil {
				t.Fatal(err)
			}
			if got := s.finish(); got.Subjects != c.subjects || got.PaidSubjects != c.paid || got.Kind != c.kind || got.Since != time.UnixMilli(1_000) {
				t.Errorf("%d of %d of kind %d since %s, want %d of %d of kind %d", got.PaidSubjects, got.Subjects, got.Kind, got.Since, c.paid, c.subjects, c.kind)
			}
		})
	}
}

func TestListNameIsStable(t *testing.T) {
	keys, err := NewKeyring(&apiv1.KeyringResponse{Protocol: risk.ProtocolVersion, Keys: []*apiv1.TokenKey{{Epoch: 1, Secret: []byte(strings.Repeat("1", 32))}}})
	if err != nil {
		t.Fatal(err)
	}
	nameOf := func(source, list, origin string) string {
		im := &Importer{Template: NewReport(risk.KindPhone, time.Now()), Keys: keys, Source: source}
		for field, value := range map[string]string{"list": list, "origin": origin} {
			if err := im.Template.Set(field, value); err != nil {
				t.Fatal(err)
			}
		}
		return im.listName()
	}
	fraudListName := nameOf("fraud", "black", "own")
	if fraudListName == "" || fraudListName != nameOf("fraud", "black", "own") || strings.Contains(fraudListName, "fraud") || len(fraudListName) > 64 {
		t.Errorf("got list name %q", fraudListName)
	}
	for _, otherName := range []string{nameOf("merchants", "black", "own"), nameOf("fraud", "hint", "own"), nameOf("fraud", "black", "authority:court"), nameOf("", "black", "own")} {
		if otherName == fraudListName {
			t.Errorf("another list also has the name %q", otherName)
		}
	}
	if name := nameOf("", "black", "own"); name != "" {
		t.Errorf("unnamed list: got name %q, want an empty string", name)
	}
}
