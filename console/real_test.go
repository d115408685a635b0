package console_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

// badMerchant is the merchant that reportBadMerchant lists.
const badMerchant = "0102/M-100"

// startRealNodes starts a two-node network in which badMerchant is listed. It returns clients for a
// member and for the auditor.
func startRealNodes(t *testing.T) (member, auditor *client.Client) {
	t.Helper()
	network := newNetwork(t, 2).Local
	size, err := reportBadMerchant(t, network)
	if err != nil {
		t.Fatal(err)
	}
	connect := func(profile string) *client.Client {
		c, err := network.Client(profile, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	member, auditor = connect("member-1"), connect("auditor")
	question := &client.Question{MinSize: size} // waits until the member's node has the listing
	if err := question.Set("merchant", badMerchant); err != nil {
		t.Fatal(err)
	}
	if _, err := member.Check(t.Context(), question); err != nil {
		t.Fatal(err)
	}
	return member, auditor
}

// reportBadMerchant lists badMerchant on behalf of the hub, and returns the resulting ledger size.
func reportBadMerchant(t *testing.T, network *testnet.Local) (uint64, error) {
	c, err := network.Client("hub", "")
	if err != nil {
		return 0, err
	}
	defer c.Close()
	author, err := client.NewAuthor(t.Context(), c)
	if err != nil {
		return 0, err
	}
	keys, err := c.Keyring(t.Context())
	if err != nil {
		return 0, err
	}
	template := client.NewReport(risk.KindMerchant, time.Now())
	if err := errors.Join(template.Set("code", "12"), template.Set("level", "1")); err != nil {
		return 0, err
	}
	rows, err := template.OpenRows(strings.NewReader(badMerchant), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "merchant"})
	if err != nil {
		return 0, err
	}
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reject: func(r client.Reject) error { return errors.New(r.Reason) }}
	result, err := importer.Run(t.Context(), rows)
	return result.Size, err
}

func TestRefundIsShownAsARefundAndTakesNoOutcome(t *testing.T) {
	member, _ := startRealNodes(t)
	web := openConsole(t, member, "")
	refund := checkPayment(t, member, "payee.merchant", badMerchant, "transaction_id", "T-1", "amount_decimal", "5.00", "currency", "CNY", "is_refund", "true")
	wantTexts(t, web.get(200, "decisions?transaction=T-1"), "refund of 5.00 CNY")
	if page := web.get(200, refund); !strings.Contains(page, "This is a refund") || strings.Contains(page, "Payment outcome") {
		t.Errorf("want the record of a refund without outcomes, got: %s", page)
	}
	wantTexts(t, web.post(400, refund, "result", "confirmed_fraud"), "can only be declined")
}

func TestDecisionExplainsWhyPaymentWasStopped(t *testing.T) {
	member, auditor := startRealNodes(t)
	web := openConsole(t, member, "")
	payment := checkPayment(t, member, "payee.merchant", badMerchant, "transaction_id", "T-1", "amount_decimal", "99.50", "currency", "CNY")
	page := web.post(200, "ask", "phase", "in", "role", "payee", "kind", "merchant", "value", badMerchant, "transaction_id", "T-1", "amount_decimal", "99.50", "currency", "CNY")
	// payee-black-grave is the id of the rule for payees with a severe blacklist entry.
	wantTexts(t, page, "On the blacklist, with the highest risk level.", "payee merchant "+badMerchant, "payee-black-grave", "申诉办法", "How to appeal", "independent sources: 1")

	lookUp := web.find(page, `decisions/[0-9a-f]{32}`)
	if record := web.get(200, lookUp); !strings.Contains(record, "This is a look-up") || strings.Contains(record, "Payment outcome") {
		t.Errorf("want the record of a look-up without outcomes, got: %s", record)
	}
	wantTexts(t, web.post(400, lookUp, "result", "confirmed_good"), "is for a look-up, not a payment")
	wantTexts(t, web.post(400, lookUp+"/identified"), "is for a look-up, not a payment")

	page = web.post(200, "decisions", "role", "payee", "kind", "merchant", "value", badMerchant, "transaction", "T-1")
	wantTexts(t, page, "99.50 CNY", "payee-black-grave")
	_, rest, _ := strings.Cut(page, `<td class="breaks"><a href="`)
	link, _, _ := strings.Cut(rest, `"`)
	_, link, _ = strings.Cut(link, "decisions/")
	if "decisions/"+link != payment || strings.Contains(page, lookUp) {
		t.Errorf("want only the payment's answer %s, got: %s", payment, page)
	}

	wantTexts(t, web.get(200, "decisions/"+link), "payee.black &amp;&amp; payee.level == 1", "black, codes [12]", "No outcome recorded yet")
	wantTexts(t, web.post(200, "decisions/"+link, "result", "confirmed_fraud", "note", "call 13800138000"), "confirmed fraud", "call 13")
	wantTexts(t, web.get(200, "decisions?outcome=confirmed_fraud"), "T-1")
	wantTexts(t, web.get(200, "network"), "All nodes are responding", "member-1")
	wantTexts(t, web.get(200, "rules?hits=24h"), "Rule set 1, in force", "Payments examined: 1.", "<small>payee-black-grave<")

	if page := openConsole(t, auditor, "").get(200, "network"); strings.Contains(page, "Decisions") || !strings.Contains(page, "All nodes are responding") {
		t.Errorf("want the auditor's network page without a Decisions menu, got: %s", page)
	}
}
