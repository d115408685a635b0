//go:build guides

package privacy

import (
	"bytes"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
)

func (n *network) conn(institution string) *grpc.ClientConn {
	c := n.clients[institution]
	return must(c.Conn(c.Endpoint()))
}

func (n *network) unique(prefix string) string {
	n.counter++
	return fmt.Sprint(prefix, n.counter)
}

func inDays(days int) int64 { return time.Now().AddDate(0, 0, days).UnixMilli() }

func merchantSubject(value string) *apiv1.Subject {
	return &apiv1.Subject{Kind: "merchant", Role: "payee", Value: value}
}

// validRequest prepares the network for a call by member-1, and returns a request that would succeed.
// field is the field that the test will overwrite. For other methods, the request is nil.
func (n *network) validRequest(method, field string) proto.Message {
	switch method {
	case "Check":
		return n.checkRequest(field)
	case "CheckBatch":
		return &apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{n.checkRequest(field)}}
	case "ReportOutcomes":
		answer := must(apiv1.NewChecksClient(n.conn("member-1")).Check(n.ctx, n.checkRequest("")))
		await.Condition(n.t, "the decision is stored", func() bool {
			_, err := apiv1.NewDecisionsClient(n.conn("member-1")).GetDecision(n.ctx, &apiv1.GetDecisionRequest{Id: answer.DecisionId})
			return err == nil
		})
		return &apiv1.ReportOutcomesRequest{Outcomes: []*apiv1.PaymentOutcome{{DecisionId: answer.DecisionId, Result: "charged_back"}}}
	case "PutOverride":
		token := bytes.Repeat([]byte(n.unique("t")), 16)[:16]
		return &apiv1.Override{Kind: "merchant", Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: token}}, Advice: "deny", ExpiresAtMs: inDays(1), Comment: "why"}
	case "HandleEntry":
		return &apiv1.HandleEntryRequest{Id: "rules", State: "taken", Anyway: true}
	case "AskHold":
		request := n.holdRequest("member-2")
		request.Reference, request.UntilMs = "police 1", inDays(10)
		return request
	case "ChangeHold":
		return &apiv1.ChangeHoldRequest{Id: n.heldByPartner(), Change: "extend", Reference: "police 1", UntilMs: inDays(10)}
	case "AnswerHold":
		return &apiv1.AnswerHoldRequest{Id: n.askHolds("member-2", "member-1", 1).Id, Answer: "allow"}
	case "AnswerHoldGroup":
		return &apiv1.AnswerHoldGroupRequest{Group: n.askHolds("member-2", "member-1", 2).Group, Answer: "allow"}
	case "SendWarning":
		return n.warningRequest("member-2")
	case "AnswerWarning":
		return &apiv1.AnswerWarningRequest{Id: n.receiveWarning(), Answer: "seen"}
	case "StartEscrow":
		return n.escrowRequest()
	case "ChangeEscrow":
		return &apiv1.ChangeEscrowRequest{Id: n.startEscrow(), Change: "end", Words: "why"}
	case "ChangeEscrowOrders":
		order := &apiv1.NewEscrowOrder{Order: n.unique("E-"), PaidBy: "other", Amount: 100, Currency: "CNY"}
		must(n.clients["member-1"].AddEscrowOrders(n.ctx, &apiv1.AddEscrowOrdersRequest{Id: n.startEscrow(), Orders: []*apiv1.NewEscrowOrder{order}}))
		return &apiv1.ChangeEscrowOrdersRequest{Orders: []string{order.Order}, Change: "remove", Reference: "why"}
	}
	return nil
}

func (n *network) checkRequest(field string) *apiv1.CheckRequest {
	payer := &apiv1.Subject{Kind: "device", Role: "payer", Value: "a-device"}
	if field == "Subject.unread" {
		payer.Value = ""
	}
	return &apiv1.CheckRequest{
		Payment:  &apiv1.Payment{TransactionId: n.unique("T-"), Amount: 100, Currency: "CNY"},
		Subjects: []*apiv1.Subject{payer, merchantSubject("0102/1")},
	}
}

func (n *network) holdRequest(partner string) *apiv1.AskHoldRequest {
	return &apiv1.AskHoldRequest{Partner: partner, Order: n.unique("H-"), Amount: 100, Currency: "CNY", Code: 12, Merchant: "0102/1"}
}

// askHolds returns the first of count holds, after the partner has received them all.
func (n *network) askHolds(asker, partner string, count int) *apiv1.Hold {
	request := &apiv1.AskHoldsRequest{}
	for range count {
		request.Holds = append(request.Holds, n.holdRequest(partner))
	}
	holds := must(apiv1.NewHoldsClient(n.conn(asker)).AskHolds(n.ctx, request)).Holds
	for _, hold := range holds {
		n.awaitHold(partner, hold.Id, "asked")
	}
	return holds[0]
}

func (n *network) awaitHold(institution, id, state string) {
	await.Condition(n.t, "the hold is "+state, func() bool {
		list, _ := apiv1.NewHoldsClient(n.conn(institution)).ListHolds(n.ctx, &apiv1.ListHoldsRequest{Id: id})
		return len(list.GetHolds()) == 1 && list.Holds[0].State == state
	})
}

func (n *network) heldByPartner() string {
	id, holds := n.askHolds("member-1", "member-2", 1).Id, apiv1.NewHoldsClient(n.conn("member-2"))
	must(holds.AnswerHold(n.ctx, &apiv1.AnswerHoldRequest{Id: id, Answer: "allow"}))
	must(holds.AnswerHold(n.ctx, &apiv1.AnswerHoldRequest{Id: id, Answer: "held", Amount: 100, OrderAmount: 100, PaidBy: "member-1"}))
	n.awaitHold("member-1", id, "held")
	return id
}

func (n *network) warningRequest(partner string) *apiv1.SendWarningRequest {
	return &apiv1.SendWarningRequest{Partner: partner, Orders: []string{n.unique("W-")}, Code: 12}
}

func (n *network) receiveWarning() string {
	id := must(n.clients["member-2"].SendWarning(n.ctx, n.warningRequest("member-1"))).Id
	await.Condition(n.t, "the warning arrives", func() bool {
		list, _ := apiv1.NewWarningsClient(n.conn("member-1")).ListWarnings(n.ctx, &apiv1.ListWarningsRequest{Id: id})
		return len(list.GetWarnings()) == 1
	})
	return id
}

func (n *network) escrowRequest() *apiv1.StartEscrowRequest {
	merchant := n.unique("0102/E")
	n.report("hub", n.author("hub"), merchant, func(r *client.Report) {
		n.require(r.Set("code", "13"))
		n.require(r.Set("origin", "authority:police"))
	})
	return &apiv1.StartEscrowRequest{Merchant: merchantSubject(merchant), Clause: "clause 7"}
}

func (n *network) startEscrow() string {
	return must(apiv1.NewEscrowsClient(n.conn("member-1")).StartEscrow(n.ctx, n.escrowRequest())).Id
}
