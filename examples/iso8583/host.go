package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"sync"
	"time"

	"github.com/moov-io/iso8583"
	connection "github.com/moov-io/iso8583-connection"
	"github.com/risknet/risknet/ask"
)

// deadline is how long an authorization can wait for risknet.
const deadline = time.Second

// maxLimitedAmount is the largest amount to authorize under a limit that names no amount, in fen (0.01 CNY).
const maxLimitedAmount = 100_000

// Response codes (DE 39), as UnionPay uses them. Only "00" approves a payment.
const (
	approved       = "00" // approved (承兑或交易成功)
	verifyPayer    = "01" // refer to the card issuer (查发卡方)
	badFormat      = "30" // format error (报文格式错误)
	notSupported   = "40" // function not supported (请求的功能尚不支持)
	noFunds        = "51" // insufficient funds (资金不足)
	suspectedFraud = "59" // suspected fraud (有作弊嫌疑)
	overLimit      = "61" // amount exceeds the limit (超出金额限制)
)

// host authorizes payments. It consults a risknet node first, and then the institution's existing
// systems.
type host struct {
	node    *ask.Client
	systems *backend
}

// handleMessage responds to an incoming message.
func (h *host) handleMessage(conn *connection.Connection, request *iso8583.Message) {
	messageType, err := request.GetMTI()
	// An odd third digit marks a response.
	if err != nil || len(messageType) != 4 || (messageType[2]-'0')%2 == 1 {
		log.Printf("ignoring message type %q, which is not a request", messageType)
		return
	}
	messageType = withoutRepeat(messageType)
	if messageType == "0800" {
		answerNetworkRequest(conn, request)
		return
	}
	p, err := readPayment(request)
	v := responseFields{}
	switch {
	case messageType != "0100", err == nil && !p.isPurchase():
		v.Code = notSupported
	case err != nil:
		log.Printf("%q: %v", p.id(), err)
		v.Code = badFormat
	case isBlank(p.Reference) && isBlank(p.Trace):
		log.Print("data elements 37 and 11 are both missing, so the purchase cannot be told from a repeat")
		v.Code = badFormat
	default:
		v = h.decide(&p)
	}
	if err := reply(conn, messageType, &p, v); err != nil {
		log.Printf("%q: failed to send response code %s: %v", p.id(), v.Code, err)
	}
}

// answerNetworkRequest answers an echo test. It refuses other functions, such as a change of keys.
func answerNetworkRequest(conn *connection.Connection, request *iso8583.Message) {
	var echoed networkRequest
	v := responseFields{Code: notSupported}
	if err := request.Unmarshal(&echoed); err == nil && echoed.Function == echoTest {
		v.Code = approved
	}
	if err := reply(conn, "0800", &echoed, v); err != nil {
		log.Printf("failed to answer a network management request: %v", err)
	}
}

func reply(conn *connection.Connection, messageType string, echoed any, v responseFields) error {
	response, err := newResponse(messageType, echoed, v)
	if err != nil {
		return err
	}
	return conn.Reply(response)
}

// decide checks a payment with risknet. Risknet alone never approves a payment: if it does not
// object, the institution's existing systems decide.
func (h *host) decide(p *payment) responseFields {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	answer, err := h.node.Check(ctx, p.nodeRequest())
	if err != nil { // the empty answer requires verification
		log.Printf("%q: step_up, because %v", p.id(), err)
	} else {
		log.Printf("%q: %s, decision %s, stale %t, unenforced %t", p.id(), answer.Advice, answer.DecisionID, answer.Stale, answer.AdvisoryOnly)
	}
	if answer.AdvisoryOnly { // the institution is not in production yet or is suspended, so ignore the advice
		return h.systems.authorize(p)
	}
	var limitCap int64
	if p.Currency == "156" { // CNY; in another currency, only a limit with an amount lets a payment pass
		limitCap = maxLimitedAmount
	}
	duties := ask.Result{Action: answer.Advice, Settlement: answer.Settlement, Answer: answer}.Duties(limitCap)
	switch {
	case duties.Deny:
		return responseFields{Code: suspectedFraud}
	case duties.MaxAmount != nil && p.Amount > *duties.MaxAmount: // a lower amount is a new request
		return responseFields{Code: overLimit}
	case duties.Verify && !h.systems.hasVerifiedPayer(p):
		return responseFields{Code: verifyPayer}
	case duties.Settlement == "":
		return h.systems.authorize(p)
	}
	// Notify the settlement system before authorizing. In the opposite order, a crash between the
	// two steps could let the merchant be paid.
	if err := h.systems.withhold(p, duties.Settlement, answer.SettlementUntilMillis); err != nil {
		log.Printf("%q: failed to notify the settlement system: %v", p.id(), err)
		return responseFields{Code: verifyPayer}
	}
	return h.systems.authorize(p)
}

// backend is a stand-in for your institution's existing systems. Replace its methods with real
// calls. They are called again for a repeated request, and must not book that payment twice.
type backend struct {
	settlement io.Writer
	verified   sync.Map // by payment id
}

// hasVerifiedPayer reports whether the payer was verified for this payment, after the response code 01. That
// settles the duty even if the node asks again, as a stale node does. This example verifies nobody.
func (b *backend) hasVerifiedPayer(p *payment) bool {
	_, isVerified := b.verified.Load(p.id())
	return isVerified
}

// authorize is the institution's usual authorization. In this example, every card has a balance of
// 5,000 yuan, and payments in other currencies are declined.
func (b *backend) authorize(p *payment) responseFields {
	if p.Currency != "156" || p.Amount > 500_000 {
		return responseFields{Code: noFunds}
	}
	return responseFields{Code: approved, Authorization: fmt.Sprintf("%06s", p.Trace)}
}

// withhold instructs the settlement system to delay the merchant's payout (delay_settlement), or to
// hold it until the case is decided (hold_funds). untilMillis is zero if the delay has no fixed end.
func (b *backend) withhold(p *payment, advice ask.Advice, untilMillis int64) error {
	until := ""
	if untilMillis != 0 {
		until = time.UnixMilli(untilMillis).UTC().Format(time.RFC3339)
	}
	_, err := fmt.Fprintf(b.settlement, "%q,%s,%s\n", p.id(), advice, until)
	return err
}
