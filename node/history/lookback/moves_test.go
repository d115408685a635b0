package lookback

import (
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// reportToken reports the tokens as one case, and returns the first listing.
func (node *testNode) reportToken(lookups ...risk.TokenLookup) risk.ListingID {
	node.t.Helper()
	// Each report has its own origin, so that a second one for the same token is a new listing.
	origin := risk.Origin{Kind: risk.OriginOwn, Ref: risk.ID{byte(node.Store.Head().Size)}}
	var items []risk.Item
	var bodies []risk.Body
	for _, lookup := range lookups {
		content := risk.ListingBody{Token: lookup.Token, FormerTokens: node.formerTokens[lookup.Token], Epoch: lookup.Epoch, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		if err != nil {
			node.t.Fatal(err)
		}
		body := risk.NewBody(data)
		bodies = append(bodies, body)
		items = append(items, risk.Item{Op: risk.ItemAddIdentifier, Kind: lookup.Kind, Scope: lookup.Scope, Code: 12, Level: 1, List: risk.ListBlack,
			Expiry: node.At.Add(30 * 24 * time.Hour).UnixMilli(), Origin: origin, Commitment: body.Commit()})
	}
	items[0].Op = risk.ItemPublish
	node.Apply(node.Members[0], &risk.Listings{}, items, bodies)
	return risk.ListingID{Leaf: node.Store.Head().Size - 1}
}

func (node *testNode) checkToken(transactionID string, lookup risk.TokenLookup) {
	node.t.Helper()
	node.checkSubjects("member", &apiv1.Payment{TransactionId: transactionID},
		&apiv1.Subject{Kind: lookup.Kind.String(), Role: "payee", Tokens: []*apiv1.AskedToken{{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]}}})
}

func (node *testNode) openSecondEpoch() {
	node.t.Helper()
	key := serving.TokenKey{Epoch: 2, Secret: [32]byte{2, 31: 9}}
	node.keys = serving.NewKeys(append(node.keys.Secrets(), key), nil)
	node.restart(func(*config.Config) {})
	node.Apply(node.Hub, &risk.OpenEpoch{Epoch: key.Epoch, Commitment: risk.CommitEpochKey(key.Secret)}, nil, nil)
}

// wantLifted searches for changes, and verifies the number of "lifted" alerts about a listing.
func (node *testNode) wantLifted(step string, id risk.ListingID, want int) {
	node.t.Helper()
	node.searchListingChanges()
	got := 0
	for _, alert := range node.alerts(0) {
		if alert.What == "lifted" && alert.Listing == id.String() {
			got++
		}
	}
	if got != want {
		node.t.Fatalf("%s: got %d lifted alerts, want %d: %v", step, got, want, node.alerts(0))
	}
}

func TestMovedListingIsLiftedOnlyWithItsReplacement(t *testing.T) {
	for _, c := range []struct {
		name        string
		replacement risk.TokenLookup
	}{
		{"key rotation", risk.TokenLookup{Kind: risk.KindCard, Epoch: 2, Token: risk.Token{2}}},
		{"merger", risk.TokenLookup{Kind: risk.KindMerchant, Epoch: 1, Token: risk.Token{2}}},
		{"rest of a merged case", risk.TokenLookup{Kind: risk.KindPhone, Epoch: 1, Token: risk.Token{1}}},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, ", restart ", restarts), func(t *testing.T) {
				node := newTestNode(t)
				lookup := risk.TokenLookup{Kind: c.replacement.Kind, Epoch: 1, Token: risk.Token{1}}
				old := node.reportToken(lookup)
				node.checkToken("T-1", lookup)
				if c.replacement.Epoch == 2 {
					node.openSecondEpoch()
				}
				replacement := node.reportToken(c.replacement)
				node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, old)
				node.wantLifted("moved", old, 0)
				if restarts {
					if err := node.keeper.Flush(); err != nil {
						t.Fatal(err)
					}
					node.restart(func(*config.Config) {})
					node.wantLifted("restarted", old, 0)
				}
				node.lift(node.Members[0], replacement)
				node.wantLifted("replacement lifted", old, 1)
				node.searchEverything()
				node.wantLifted("daily search", old, 1)
			})
		}
	}
}

func TestClosingEpochDoesNotLiftMovedListing(t *testing.T) {
	node := newTestNode(t)
	old := node.reportPhones(node.Members[0], 1, phone)
	node.checkPayment("member", "T-1", phone)
	node.openSecondEpoch()
	node.reportToken(risk.TokenLookup{Kind: risk.KindPhone, Epoch: 2, Token: risk.Token{2}})
	node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, old)
	node.Apply(node.Hub, &risk.CloseEpoch{Epoch: 1}, nil, nil)
	node.searchEverything()
	node.wantLifted("closed", old, 0)
}

func TestRealLiftDuringKeyRotationCreatesAlert(t *testing.T) {
	for reason, otherKind := range map[risk.LiftReason]risk.Kind{
		risk.LiftWithdrawn: risk.KindPhone, risk.LiftWrongReport: risk.KindPhone, risk.LiftKeepingCase: risk.KindCard,
	} {
		t.Run(reason.String(), func(t *testing.T) {
			node := newTestNode(t)
			id := node.reportPhones(node.Members[0], 1, phone)
			node.checkPayment("member", "T-1", phone)
			node.openSecondEpoch()
			node.reportToken(risk.TokenLookup{Kind: otherKind, Epoch: 2, Token: risk.Token{2}})
			node.Change(node.Members[0], risk.ItemLift, reason, id)
			node.wantLifted("lifted", id, 1)
		})
	}
}
