package partners

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// fakeStoredChecks stands in for the stored answers to payment checks. It maps each checked order to the
// tokens of its merchant.
type fakeStoredChecks map[string][]*apiv1.AskedToken

func (a fakeStoredChecks) answerAbout(order string) *apiv1.Decision {
	return &apiv1.Decision{Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: a[order]}}}
}

func (a fakeStoredChecks) AnswersAbout(_ context.Context, orders []string) (decisions [][]*apiv1.Decision, err error) {
	for _, order := range orders {
		decisions = append(decisions, []*apiv1.Decision{a.answerAbout(order)})
	}
	return decisions, nil
}

func (a fakeStoredChecks) NewestDecisionsAbout(_ context.Context, subject *apiv1.Subject) (decisions []*apiv1.Decision, err error) {
	for order, tokens := range a {
		if partner.SameMerchant(tokens, subject.Tokens) {
			decisions = append(decisions, a.answerAbout(order))
		}
	}
	return decisions, nil
}

// The member has requested holds with merchant tokens from key epochs 1 and 2. Then a complaint
// ends the listing of merchant 1, which has risk code 9 and a token from epoch 2.
//
// Expected inbox entries have the format KIND HOLD-COUNT TOTAL-AMOUNT. The kind "holds_doubted" is
// for holds that a person should review, although the member did not lose the complaint.
func TestLostComplaintWithdrawsOnlyItsHolds(t *testing.T) {
	ownID, listedToken := risk.ID{7}, merchantToken(2, 1)
	tokensOfBothEpochs := []*apiv1.AskedToken{listedToken, merchantToken(1, 1)}
	for name, c := range map[string]struct {
		reporter  risk.ID
		state     risk.ComplaintState
		answers   fakeStoredChecks
		withdrawn []string
		entries   []string
	}{
		"conceded": {ownID, risk.Conceded, nil, []string{"same-1"}, []string{"holds_conceded 1 500", "holds_kept 1 500", "holds_unmatched 2 1000"}},
		"overturned, with stored answers": {ownID, risk.Overturned, fakeStoredChecks{"unnamed-5": {listedToken}, "another order": tokensOfBothEpochs},
			[]string{"old-key-6", "same-1", "unnamed-5"}, []string{"holds_conceded 3 1500", "holds_kept 1 500"}},
		"conceded by another institution": {risk.ID{8}, risk.Conceded, nil, nil, []string{"holds_doubted 3 1500"}},
		"not answered":                    {ownID, risk.Lapsed, nil, nil, []string{"holds_doubted 3 1500"}},
		"upheld":                          {ownID, risk.Upheld, nil, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			member := newTestMember(t)
			requestHold := func(order string, code uint32, reference string, tokens ...*apiv1.AskedToken) {
				req := &apiv1.AskHoldRequest{Partner: "acquirer", Order: order, Amount: 500, Currency: "CNY", Code: code, MerchantTokens: tokens, Reference: reference}
				if reference != "" {
					req.UntilMs = member.now.Add(500 * time.Hour).UnixMilli()
				}
				if _, err := member.AskHold(t.Context(), req); err != nil {
					t.Fatal(err)
				}
			}
			requestHold("same-1", 9, "", listedToken)
			requestHold("other-code-2", 12, "", listedToken)
			requestHold("other-merchant-3", 9, "", merchantToken(2, 2))
			requestHold("court-4", 9, "court 7", listedToken)
			requestHold("unnamed-5", 9, "")
			requestHold("old-key-6", 9, "", merchantToken(1, 1))
			member.now = member.now.Add(time.Minute)
			complaint := &risk.Complaint{Reporter: c.reporter, State: c.state, Steps: []risk.ComplaintStep{{At: member.now.UnixMilli()}}}
			member.now = member.now.Add(time.Minute)
			requestHold("asked-afterwards-7", 9, "", listedToken)

			member.Dial = func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return nil, errors.New("the node is down") }
			member.Answers, member.ReporterID = c.answers, func() risk.ID { return ownID }
			member.Listing = func(risk.ListingID) (*risk.ListingDetail, error) {
				return &risk.ListingDetail{Listing: risk.Listing{State: risk.LiftedError, Item: risk.Item{Kind: risk.KindMerchant, Code: 9}}, Body: risk.ListingBody{Epoch: 2, Token: risk.Token(listedToken.Token)}}, nil
			}
			for range 2 { // as after a restart
				if _, err := member.handleComplaint(t.Context(), complaint); err != nil {
					t.Fatal(err)
				}
			}
			var withdrawn []string
			for _, m := range member.messageStore.Undelivered("member")["acquirer"] {
				if m.What == partner.Withdraw {
					withdrawn = append(withdrawn, member.messageStore.Thread(m.About, "member").Messages[0].Orders[0])
					if plainWithdrawal := (&apiv1.PartnerMessage{About: m.About, From: m.From, To: m.To, AtMs: m.AtMs, What: m.What}); plainWithdrawal.SizeVT() != len(m.Encoded) || m.AtMs == complaint.StateSince() {
						t.Errorf("the automatic withdrawal is distinguishable from a manual one: %v", m.PartnerMessage)
					}
				}
			}
			if slices.Sort(withdrawn); !slices.Equal(withdrawn, c.withdrawn) {
				t.Errorf("withdrawn: %q, want %q", withdrawn, c.withdrawn)
			}
			member.wantEntries(c.entries...)
		})
	}
}
