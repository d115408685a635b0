package conflicts

import (
	"context"
	"strings"
	"testing"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// services accepts every call.
type services struct {
	apiv1.InboxServer
	apiv1.OverridesServer
	apiv1.HoldsServer
	apiv1.PartnersServer
	apiv1.EscrowsServer
	apiv1.LinksServer
	apiv1.BrakesServer
	apiv1.DraftsServer
	apiv1.FiguresServer
}

func (services) HandleEntry(context.Context, *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	return nil, nil
}

func (services) WatchSubjects(context.Context, *apiv1.WatchSubjectsRequest) (*apiv1.WatchSubjectsResponse, error) {
	return nil, nil
}

func (services) PutOverride(context.Context, *apiv1.Override) (*apiv1.OverridesResponse, error) {
	return nil, nil
}

func (services) RemoveOverride(context.Context, *apiv1.Override) (*apiv1.OverridesResponse, error) {
	return nil, nil
}

func (services) AnswerHold(context.Context, *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	return nil, nil
}

func (services) AnswerHoldGroup(context.Context, *apiv1.AnswerHoldGroupRequest) (*apiv1.AnswerHoldGroupResponse, error) {
	return nil, nil
}

func (services) SetAcceptance(context.Context, *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	return nil, nil
}

func (services) ChangeEscrow(context.Context, *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error) {
	return nil, nil
}

func (services) WatchMerchants(context.Context, *apiv1.WatchMerchantsRequest) (*apiv1.LinkList, error) {
	return nil, nil
}

func (services) AnswerLink(context.Context, *apiv1.AnswerLinkRequest) (*apiv1.MerchantLink, error) {
	return nil, nil
}

func (services) RefuseLink(context.Context, *apiv1.RefuseLinkRequest) (*apiv1.MerchantLink, error) {
	return nil, nil
}

func (services) SwitchBrake(context.Context, *apiv1.SwitchBrakeRequest) (*apiv1.BrakeStatus, error) {
	return nil, nil
}

func (services) KeepDrafts(context.Context, *apiv1.KeepDraftsRequest) (*apiv1.KeepDraftsResponse, error) {
	return nil, nil
}

func (services) KeepDays(context.Context, *apiv1.KeepDaysRequest) (*apiv1.KeepDaysResponse, error) {
	return nil, nil
}

// step is what somebody does at one node.
type step func(*testNode)

// call returns the step that calls a method of one of the servers in calls.go.
func call[Server, Request, Response any](
	method func(Server, context.Context, Request) (Response, error), req Request,
) step {
	return func(n *testNode) {
		s, l := services{}, n.log
		for _, server := range []any{InboxServer{s, l}, OverridesServer{s, l}, HoldsServer{s, l}, PartnersServer{s, l},
			EscrowsServer{s, l}, LinksServer{s, l}, BrakesServer{s, l}, DraftsServer{s, l}, FiguresServer{s, l}} {
			if server, ok := server.(Server); ok {
				_, err := method(server, n.t.Context(), req)
				must(n.t, err)
			}
		}
	}
}

func inOrder(steps ...step) step {
	return func(n *testNode) {
		for _, s := range steps {
			s(n)
		}
	}
}

func closeEntry(result string) step {
	return call(InboxServer.HandleEntry, &apiv1.HandleEntryRequest{Id: "e", State: "done", Result: result})
}

func newEvent(n *testNode) { n.log.RecordEvents([]string{"e"}) }

func watch(isReplaced bool) step {
	req := &apiv1.WatchSubjectsRequest{Kind: "phone", Anew: isReplaced, Tokens: []*apiv1.AskedToken{{}}}
	return call(InboxServer.WatchSubjects, req)
}

func creditCodes(count int) step {
	req := &apiv1.WatchMerchantsRequest{Anew: true, Merchants: make([]*apiv1.MerchantPair, count)}
	return call(LinksServer.WatchMerchants, req)
}

func exception(token byte, reporter string) *apiv1.Override {
	tokens := []*apiv1.AskedListing{{Token: []byte{token}}}
	return &apiv1.Override{Kind: "card", Advice: "deny", ExpiresAtMs: 1_800_000_000_000, Reporter: reporter, Tokens: tokens}
}

func put(o *apiv1.Override) step    { return call(OverridesServer.PutOverride, o) }
func remove(o *apiv1.Override) step { return call(OverridesServer.RemoveOverride, o) }

func answerHold(answer string, amount int64) step {
	return call(HoldsServer.AnswerHold, &apiv1.AnswerHoldRequest{Id: "h", Answer: answer, Amount: amount})
}

func answerGroup(answer string) step {
	return call(HoldsServer.AnswerHoldGroup, &apiv1.AnswerHoldGroupRequest{Group: "g", Answer: answer})
}

func acceptHolds(hours uint32) step {
	return call(PartnersServer.SetAcceptance, &apiv1.SetAcceptanceRequest{Partner: "p", Currency: "CNY", Hours: hours})
}

func changeEscrow(change string) step {
	return call(EscrowsServer.ChangeEscrow, &apiv1.ChangeEscrowRequest{Id: "e", Change: change})
}

func answerLink(answer string) step {
	return call(LinksServer.AnswerLink, &apiv1.AnswerLinkRequest{Id: "l", Answer: answer})
}

func switchBrake(isOff bool) step {
	return call(BrakesServer.SwitchBrake, &apiv1.SwitchBrakeRequest{RulesVersion: 2, Off: isOff})
}

var draftID = strings.Repeat("a", 64)

func keepDraft(key string, c *apiv1.DraftsCall) step {
	data, _ := c.MarshalVT()
	return call(DraftsServer.KeepDrafts, &apiv1.KeepDraftsRequest{Key: key, Call: data})
}

func signDraft(key string) step {
	return keepDraft(key, &apiv1.DraftsCall{Put: &apiv1.KeptDraft{Id: draftID}})
}

func closeDay(isAgain bool) step {
	day := &apiv1.ClosedDay{Date: "2026-12-01", Version: 1, Again: isAgain}
	return call(FiguresServer.KeepDays, &apiv1.KeepDaysRequest{Days: []*apiv1.ClosedDay{day}})
}

// conflictCases has steps at two nodes, and the start of each step in the entry.
var conflictCases = map[string]struct {
	first, second step
	want          []string
}{
	"two results":           {closeEntry("confirmed"), closeEntry("wrong"), []string{"entry e: done c", "entry e: done w"}},
	"a result and an event": {closeEntry("wrong"), newEvent, []string{"entry e: done wrong", "entry e: new event"}},
	"two events":            {newEvent, newEvent, nil},
	"two watched lists": {inOrder(watch(true), watch(false)), inOrder(watch(true), watch(false)),
		[]string{"watched phone: replaced", "watched phone: replaced"}},
	"a watched list and an addition": {watch(false), inOrder(watch(true), watch(false)),
		[]string{"watched phone: added", "watched phone: replaced"}},
	"watching nothing, and an addition": {watch(false), call(InboxServer.WatchSubjects, &apiv1.WatchSubjectsRequest{Anew: true}),
		[]string{"watched phone: added", "watched phone: emptied"}},
	"two additions":             {watch(false), watch(false), nil},
	"two lists of credit codes": {creditCodes(1), creditCodes(1), []string{"credit codes: replaced", "credit codes: replaced"}},
	"no credit codes":           {creditCodes(0), creditCodes(0), nil},
	"one exception":             {put(exception(1, "")), remove(exception(1, "")), []string{"exception: deny", "exception: removed"}},
	"two exceptions":            {put(exception(1, "")), put(exception(2, "")), nil},
	"an import and an exception": {inOrder(put(exception(1, "r")), put(exception(2, ""))), put(exception(1, "")),
		[]string{"card exceptions: changed by an import", "card exceptions: changed by hand"}},
	"an import and a lift": {put(exception(1, "r")), remove(exception(1, "r")),
		[]string{"card exceptions: changed by an import", "card exceptions: changed by an import"}},
	"a hold": {answerHold(partner.Allow, 0), answerHold(partner.Refused, 0), []string{"hold h: allow", "hold h: refused"}},
	"a held amount": {answerHold(partner.Held, 1), answerHold(partner.Held, 2),
		[]string{"amount of hold h: 1", "amount of hold h: 2"}},
	"a group of holds": {answerGroup(partner.Allow), answerGroup(partner.Refused),
		[]string{"holds of group g: allow", "holds of group g: refused"}},
	"accepted holds": {acceptHolds(1), acceptHolds(2), []string{"holds of p in CNY", "holds of p in CNY"}},
	"an escrow":      {changeEscrow(escrow.End), changeEscrow(escrow.Postpone), []string{"escrow e: end", "escrow e: keep"}},
	"a link":         {answerLink("yes"), answerLink("no"), []string{"link l: yes", "link l: no"}},
	"a refused link": {answerLink("yes"), call(LinksServer.RefuseLink, &apiv1.RefuseLinkRequest{Id: "l"}),
		[]string{"link l: yes", "link l: refused"}},
	"the brake": {switchBrake(true), switchBrake(false), []string{"brake of rule set 2: off", "brake of rule set 2: on"}},
	"two signatures": {signDraft("1"), signDraft("2"),
		[]string{"draft aaaaaaaaaaaa: signed by key 1", "draft aaaaaaaaaaaa: signed by key 2"}},
	"a removed draft": {keepDraft("1", &apiv1.DraftsCall{Remove: draftID}), signDraft("2"),
		[]string{"draft aaaaaaaaaaaa: removed", "draft aaaaaaaaaaaa: signed"}},
	"a closed day":           {closeDay(false), closeDay(false), []string{"day 2026-12-01: closed", "day 2026-12-01: closed"}},
	"a day for a new reader": {closeDay(false), closeDay(true), nil},
}

func TestEachKindOfStepConflictsOnlyIfItsNodeDidNotKnowTheOther(t *testing.T) {
	for name, c := range conflictCases {
		t.Run(name, func(t *testing.T) {
			a, b, _ := newTestNodes(t)
			c.first(a)
			c.second(b)
			a.copyFrom(b)
			b.copyFrom(a)
			a.expectSteps(c.want...)
			b.expectSteps(c.want...)

			a, b, _ = newTestNodes(t)
			c.first(a)
			b.copyFrom(a)
			c.second(b)
			a.copyFrom(b)
			a.expectSteps()
			b.expectSteps()
		})
	}
}

func TestAdditionsToAKnownListAreNoConflict(t *testing.T) {
	a, b, _ := newTestNodes(t)
	watch(true)(a)
	b.copyFrom(a)
	watch(false)(a)
	watch(false)(b)
	a.copyFrom(b)
	a.expectSteps()
}
