package desktest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/risk"
)

// The merchants that [Site.PlantRing] pays, by the numbers and names of [Site.WriteMerchants].
const (
	Shop, ShopName     = "0102/880001", "鑫源烟酒商行"
	Second, SecondName = "0102/880002", "恒通数码（浦东）"
	Third, ThirdName   = "0102/880003", "Lucky <Star> Trading"
	Market, MarketName = "0102/880004", "万家福超市"
	// FraudOrder is the ring's one payment that is known to be a fraud.
	FraudOrder = "R-1-5"
)

// WriteMerchants gives the stopped desk a table with the ring's merchants, and so many others.
func (s *Site) WriteMerchants(others int) {
	table := []byte("商户号,商户名称\n")
	for pair := range slices.Chunk([]string{Shop, ShopName, Second, SecondName, Third, ThirdName, Market, MarketName}, 2) {
		table = fmt.Appendf(table, "%s,%s\n", pair[0][len("0102/"):], pair[1])
	}
	for i := range others {
		table = fmt.Appendf(table, "%d,便民商店第%d分店\n", 1000000+i, i)
	}
	s.Config.Merchants = merchants.Config{File: filepath.Join(s.T.TempDir(), "merchants.csv"), Code: "0102"}
	s.Must(os.WriteFile(s.Config.Merchants.File, table, 0o600))
}

// Payment returns the check of a payment of 300 yuan by a payer, with his phone and his device.
func Payment(order, merchant string, payer int) *apiv1.CheckRequest {
	return &apiv1.CheckRequest{
		Payment: &apiv1.Payment{TransactionId: order, Amount: 30000, Currency: "CNY"},
		Subjects: []*apiv1.Subject{
			{Role: "payee", Kind: "merchant", Value: merchant},
			{Role: "payer", Kind: "phone", Value: fmt.Sprint(13910000000 + 7*payer)},
			{Role: "payer", Kind: "device", Value: fmt.Sprint("device-of-payer-", payer)},
		},
	}
}

// Pay checks payments at the node of member-1.
func (s *Site) Pay(checks ...*apiv1.CheckRequest) (answers []*apiv1.CheckResponse) {
	s.T.Helper()
	conn, err := s.member().Conn(s.member().Profile().Endpoint)
	s.Must(err)
	for batch := range slices.Chunk(checks, 500) {
		response, err := apiv1.NewChecksClient(conn).CheckBatch(s.T.Context(), &apiv1.CheckBatchRequest{Checks: batch})
		s.Must(err)
		answers = append(answers, response.Checks...)
	}
	return answers
}

// Note records an outcome of member-1's payments.
func (s *Site) Note(result string, orders ...string) {
	s.T.Helper()
	var outcomes []*apiv1.PaymentOutcome
	for _, order := range orders {
		outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: order, Result: result})
	}
	results, err := s.member().ReportOutcomes(s.T.Context(), outcomes)
	s.Must(err)
	for _, r := range results {
		if r.Error != "" {
			s.T.Fatal(r.Error)
		}
	}
}

// PlantRing lets twelve payers pay three unlisted merchants, and a market that 400 others pay too. member-2 then asks
// to hold the one known fraud.
func (s *Site) PlantRing() *apiv1.Hold {
	s.T.Helper()
	var checks []*apiv1.CheckRequest
	for payer := range 412 {
		checks = append(checks, Payment(fmt.Sprint("M-", payer), Market, payer))
	}
	for i, merchant := range []string{Shop, Second, Third} {
		for payer := range 12 - 2*i {
			checks = append(checks, Payment(fmt.Sprint("R-", i+1, "-", payer), merchant, payer))
		}
	}
	s.Pay(checks...)
	s.Note("confirmed_fraud", FraudOrder)
	return s.AskHold(FraudOrder, Shop)
}

// AskHold lets member-2 ask member-1 for a hold.
func (s *Site) AskHold(order, merchant string) *apiv1.Hold {
	s.T.Helper()
	request := &apiv1.AskHoldRequest{Partner: "member-1", Order: order, Merchant: merchant, Amount: 30000, Currency: "CNY", Code: 12, Hours: 24}
	hold, err := s.Client("member-2").AskHold(s.T.Context(), request)
	s.Must(err)
	return hold
}

// Report lists merchants for an institution, and waits until member-1's node has the listings.
func (s *Site) Report(institution string, numbers ...string) {
	s.T.Helper()
	ctx, c := s.T.Context(), s.Client(institution)
	author, err := client.NewAuthor(ctx, c)
	s.Must(err)
	keys, err := c.Keyring(ctx)
	s.Must(err)
	template := client.NewReport(risk.KindMerchant, time.Now())
	s.Must(errors.Join(template.Set("code", "12"), template.Set("level", "1")))
	list := strings.NewReader(strings.Join(numbers, "\n"))
	rows, err := template.OpenRows(list, time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "merchant"})
	s.Must(err)
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reject: func(r client.Reject) error { return errors.New(r.Reason) }}
	result, err := importer.Run(ctx, rows)
	s.Must(err)
	_, err = s.member().Listings(ctx, risk.KindMerchant, numbers[0], result.Size)
	s.Must(err)
}

// HasTask reports whether the inbox of member-1 has an entry.
func (s *Site) HasTask(id string) (has bool) {
	s.Must(s.member().Inbox(s.T.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
		has = has || e.Id == id
		return nil
	}))
	return has
}
