//go:build guides

package lookback

import (
	"fmt"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

const (
	secondPhone = "13900000002"
	payerCard   = "4111111111111111"
)

// rotatingNode is a testNode with the keys of three epochs.
type rotatingNode struct {
	*testNode
	epoch  risk.Epoch
	cursor uint64
}

func secretOf(epoch risk.Epoch) [32]byte { return [32]byte{byte(epoch), 31: 9} }

func newRotatingNode(t testing.TB) *rotatingNode {
	node := &rotatingNode{testNode: newTestNode(t), epoch: 1}
	node.keys = serving.NewKeys([]serving.TokenKey{
		{Epoch: 1, Secret: secretOf(1)}, {Epoch: 2, Secret: secretOf(2)}, {Epoch: 3, Secret: secretOf(3)},
	}, nil)
	node.formerTokens = map[risk.Token][]risk.Token{}
	node.crash()
	node.want()
	return node
}

// crash restarts the node without [Keeper.Flush].
func (node *rotatingNode) crash() {
	node.At = node.At.Add(time.Minute)
	node.restart(func(*config.Config) {})
}

func (node *rotatingNode) rotate() {
	node.epoch++
	node.Apply(node.Hub, &risk.OpenEpoch{Epoch: node.epoch, Commitment: risk.CommitEpochKey(secretOf(node.epoch))}, nil, nil)
}

func (node *rotatingNode) closeEpoch() {
	node.Apply(node.Hub, &risk.CloseEpoch{Epoch: node.epoch - 1}, nil, nil)
}

func (node *rotatingNode) report(kind risk.Kind, value string) risk.ListingID {
	node.t.Helper()
	return node.reportToken(node.listingToken(kind, value))
}

// listingToken also notes the former tokens, as a reporter computes them.
func (node *rotatingNode) listingToken(kind risk.Kind, value string) risk.TokenLookup {
	node.t.Helper()
	ring := node.keys.Current().Ring.ForProtocol(risk.ProtocolVersion)
	if oldest, _ := node.keys.Current().Epochs(); oldest > 1 {
		closed, _ := token.NewKeyring(token.NewKey(oldest-1, secretOf(oldest-1)))
		ring = ring.WithClosedKey(closed)
	}
	subject, err := token.Normalise(kind, value)
	if err != nil {
		node.t.Fatal(err)
	}
	lookup := ring.ListSubject(subject)
	body := risk.ListingBody{Token: lookup.Token}
	body.AddFormerTokens(ring.FormerTokens(subject, lookup.Epoch)...)
	node.formerTokens[lookup.Token] = body.FormerTokens
	return lookup
}

// move moves a listing of phone. It also lists another phone, which the inference would take for a replacement.
func (node *rotatingNode) move(old risk.ListingID) risk.ListingID {
	node.t.Helper()
	replacement := node.report(risk.KindPhone, phone)
	node.report(risk.KindPhone, secondPhone)
	node.want()
	node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, old)
	node.want()
	return replacement
}

// want searches, and verifies the new alerts. Each is written as "CHANGE TRANSACTION", in sorted order.
func (node *rotatingNode) want(want ...string) []*apiv1.Alert {
	node.t.Helper()
	node.searchListingChanges()
	var got []string
	alerts := node.alerts(node.cursor)
	for _, alert := range alerts {
		got = append(got, alert.What+" "+alert.TransactionId)
		node.cursor = alert.Cursor
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		node.t.Fatalf("got alerts %q, want %q", got, want)
	}
	return alerts
}

func (node *rotatingNode) wantNoRepeats() {
	node.t.Helper()
	node.searchEverything()
	node.want()
}

func TestListingReachesEveryKindAcrossRotation(t *testing.T) {
	cases := []struct {
		kind         risk.Kind
		value, other string
		listedKind   risk.Kind
		listed       string
	}{
		{risk.KindMerchant, "0102/1001", "0102/1002", risk.KindMerchant, "0102/1001"},
		{risk.KindPhone, phone, secondPhone, risk.KindPhone, phone},
		{risk.KindAccount, "0102/" + payerCard, "0102/500002120001", risk.KindCard, payerCard},
		{risk.KindDevice, "6F9619FF-8B86-4011-B42D-00C04FC964FF", "a8f5f167f4001000", risk.KindDevice, "6f9619ff-8b86-4011-b42d-00c04fc964ff"},
		{risk.KindEmail, "li@shop-one.cn", "wang@shop-one.cn", risk.KindEmail, "li@shop-one.cn"},
		{risk.KindURL, "https://pay.shop-two.cn/a", "https://shop-three.cn/a", risk.KindDomain, "shop-two.cn"},
		{risk.KindIP, "93.184.216.34", "93.184.216.35", risk.KindIP, "93.184.216.34"},
		{risk.KindIP, "93.184.217.34", "93.184.218.34", risk.KindIP, "93.184.217.0/24"},
	}
	node := newRotatingNode(t)
	node.report(risk.KindDomain, "unrelated.cn") // checks contain only the scopes in use
	node.report(risk.KindIP, "93.1.1.1")
	node.report(risk.KindIP, "93.1.2.0/24")
	checkAll := func(prefix string) {
		for i, c := range cases {
			for id, value := range map[string]string{fmt.Sprint(prefix, i): c.value, prefix + "other": c.other} {
				node.checkSubjects("member", &apiv1.Payment{TransactionId: id}, &apiv1.Subject{Kind: c.kind.String(), Role: "payee", Value: value})
			}
		}
	}
	checkAll("before")
	node.rotate()
	checkAll("during")
	for i, c := range cases {
		id := node.report(c.listedKind, c.listed)
		node.want(fmt.Sprint("listed before", i), fmt.Sprint("listed during", i))
		node.wantNoRepeats()
		node.lift(node.Members[0], id)
		node.want(fmt.Sprint("lifted before", i), fmt.Sprint("lifted during", i))
	}
	node.wantNoRepeats()
}

func TestListingFindsAPaymentFromBeforeTwoRotations(t *testing.T) {
	for _, steps := range [][]string{
		{"report"},
		{"report", "crash"},
		{"report", "close", "crash"},
		{"close", "search", "crash", "search", "report"},
		{"close", "rotate", "report"},
		{"close", "rotate", "report", "close"},
	} {
		t.Run(fmt.Sprint(steps), func(t *testing.T) {
			node := newRotatingNode(t)
			node.checkPayment("member", "T-1", phone)
			node.checkPayment("member", "", phone)
			node.rotate()
			var id risk.ListingID
			actions := map[string]func(){
				"rotate": node.rotate, "close": node.closeEpoch, "crash": node.crash,
				"report": func() { id = node.report(risk.KindPhone, phone) },
				"search": func() { node.want() },
			}
			for _, step := range steps {
				actions[step]()
			}
			node.want("listed ", "listed T-1")
			node.wantNoRepeats()
			node.lift(node.Members[0], id)
			node.want("lifted ", "lifted T-1")
		})
	}
}

func TestMovedListingIsLiftedWithItsExactReplacement(t *testing.T) {
	for _, steps := range [][]string{
		{"move", "lift"},
		{"move", "close", "crash", "lift"},
		{"move", "close", "rotate", "move", "lift"},
		{"move", "close", "rotate", "move", "close", "crash", "lift"},
	} {
		for _, isListedFirst := range []bool{true, false} {
			t.Run(fmt.Sprint(steps, isListedFirst), func(t *testing.T) {
				node := newRotatingNode(t)
				if !isListedFirst {
					node.checkPayment("member", "", phone)
				}
				id := node.report(risk.KindPhone, phone)
				if isListedFirst {
					node.checkPayment("member", "", phone)
				} else {
					node.want("listed ")
				}
				node.rotate()
				actions := map[string]func(){
					"rotate": node.rotate, "close": node.closeEpoch, "crash": node.crash,
					"move":   func() { id = node.move(id) },
					"lift":   func() { node.lift(node.Members[0], id) },
					"search": func() { node.want() },
				}
				for _, step := range steps {
					actions[step]()
				}
				if alert := node.want("lifted ")[0]; alert.Listing != id.String() || alert.Cause != "lifted_error" {
					t.Errorf("got %v, want listing %s with cause lifted_error", alert, id)
				}
				node.wantNoRepeats()
			})
		}
	}
}

func TestSuspendedReplacementKeepsItsCause(t *testing.T) {
	node := newRotatingNode(t)
	old := node.report(risk.KindPhone, phone)
	node.checkPayment("member", "T-1", phone)
	node.rotate()
	node.checkPayment("member", "T-2", phone)
	node.Change(node.Hub, risk.ItemSuspend, 0, node.move(old))
	for _, alert := range node.want("lifted T-1", "lifted T-2") {
		if alert.Cause != "suspended" {
			t.Errorf("got cause %s, want suspended", alert.Cause)
		}
	}
	node.wantNoRepeats()
}

func TestLiftIsNoMoveIfNoListingNamesItsToken(t *testing.T) {
	node := newRotatingNode(t)
	old := node.report(risk.KindPhone, phone)
	node.checkPayment("member", "T-1", phone)
	node.rotate()
	node.report(risk.KindPhone, secondPhone)
	node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, old)
	node.want("lifted T-1")
	node.wantNoRepeats()
}

func TestUnfinishedMoveIsLiftedOnlyIfTheOldEpochIsClosed(t *testing.T) {
	for isClosed, want := range map[bool][]string{false: nil, true: {"lifted T-1"}} {
		node := newRotatingNode(t)
		node.report(risk.KindPhone, phone)
		node.checkPayment("member", "T-1", phone)
		node.rotate()
		replacement := node.report(risk.KindPhone, phone)
		node.want()
		if isClosed {
			node.closeEpoch()
		}
		node.lift(node.Members[0], replacement)
		node.want(want...)
	}
}

// reportCase reports phone and payerCard as one case, and returns the phone's listing.
func (node *rotatingNode) reportCase() risk.ListingID {
	node.t.Helper()
	return node.reportToken(node.listingToken(risk.KindPhone, phone), node.listingToken(risk.KindCard, payerCard))
}

func TestMovedCaseIsLiftedOnce(t *testing.T) {
	subjects := []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: phone}, {Kind: "card", Role: "payer", Value: payerCard}}
	for _, checked := range subjects {
		t.Run(checked.Kind, func(t *testing.T) {
			node := newRotatingNode(t)
			old := node.reportCase()
			node.checkSubjects("member", &apiv1.Payment{TransactionId: "T-1"}, subjects...)
			node.rotate()
			node.checkSubjects("member", &apiv1.Payment{TransactionId: "T-2"}, checked)
			replacement, unrelated := node.reportCase(), node.report(risk.KindPhone, secondPhone)
			node.want()
			node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, old)
			node.want()
			node.Change(node.Members[0], risk.ItemLift, risk.LiftKeepingCase, risk.ListingID{Leaf: old.Leaf, Item: 1})
			node.want()
			node.lift(node.Members[0], replacement)
			node.want("lifted T-1", "lifted T-2")
			node.lift(node.Members[0], unrelated)
			node.wantNoRepeats()
		})
	}
}

func TestRetryAcrossRotationGetsOneAlert(t *testing.T) {
	for delay, count := range map[time.Duration]int{time.Minute: 1, 25 * time.Hour: 2} {
		t.Run(delay.String(), func(t *testing.T) {
			node := newRotatingNode(t)
			(&rulesNode{testNode: node.testNode, sources: map[uint32][]byte{}}).activateRules("many observe payee.count_1h >= 1000") // so that payments are recognized
			card := &apiv1.Subject{Kind: "card", Role: "payer", Value: payerCard}
			node.checkSubjects("member", &apiv1.Payment{TransactionId: "T-1"}, card, &apiv1.Subject{Kind: "phone", Role: "payee", Value: phone})
			node.rotate()
			node.At = node.At.Add(delay)
			node.checkPayment("member", "T-1", phone)
			node.checkSubjects("member", &apiv1.Payment{TransactionId: "T-2"}, card)
			id := node.report(risk.KindPhone, phone)
			node.want(slices.Repeat([]string{"listed T-1"}, count)...)
			node.report(risk.KindCard, payerCard) // the retry lacks the card
			node.want("listed T-1", "listed T-2")
			node.lift(node.Members[0], id)
			node.want(slices.Repeat([]string{"lifted T-1"}, count)...)
			node.wantNoRepeats()
		})
	}
}

// BenchmarkAcrossRotation records 250,000 realistic checks before a key rotation and as many during it, of which
// 1,000 pay one payee. It measures the time to this payee's alerts. Use -benchtime 1x.
func BenchmarkAcrossRotation(b *testing.B) {
	const checkCount, payeeCount = 500_000, 1_000
	d, payments := newRotatingNode(b), benchload.New(1_000_000, 0)
	if err := d.checker.Rebuild(b.Context()); err != nil { // builds the filter, as a node does at its start
		b.Fatal(err)
	}
	for i := range checkCount {
		if i == checkCount/2 {
			d.rotate()
			d.want()
		}
		if i%(checkCount/payeeCount) == 0 {
			d.checkSubjects("member", &apiv1.Payment{TransactionId: fmt.Sprint("T-", i)},
				&apiv1.Subject{Kind: "phone", Role: "payee", Value: phone},
				&apiv1.Subject{Kind: "device", Role: "payer", Value: fmt.Sprint("a8f5f167f4", i)})
			d.writeNotes()
			d.At = d.At.Add(time.Second)
			d.checker.MarkViewComplete(d.At)
		} else if _, err := d.service.Answer(b.Context(), payments.Next(), identity.Identity{Institution: "member"}); err != nil {
			b.Fatal(err)
		}
	}
	measure := func(unit string, work func()) {
		started := time.Now()
		work()
		b.ReportMetric(time.Since(started).Seconds()*1000, unit)
	}
	d.report(risk.KindPhone, phone)
	measure("ms/alerts", d.searchListingChanges)
	measure("ms/full-search", d.searchEverything)
	if alerts := len(d.alerts(0)); alerts != payeeCount {
		b.Errorf("got %d alerts, want %d", alerts, payeeCount)
	}
}
