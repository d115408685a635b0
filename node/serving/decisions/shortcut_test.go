package decisions

import (
	"math/rand/v2"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

func shopWithKeys(shop int, epochs ...uint32) *apiv1.Subject {
	s := &apiv1.Subject{Kind: "merchant"}
	for _, epoch := range epochs {
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: epoch, Token: newToken(byte(shop*4) + byte(epoch))})
	}
	return s
}

func (node *testNode) recordSale(t *testing.T, shop *apiv1.Subject) {
	node.now += 10
	node.recordCheck(t, node.now, func(q *check.Query) {
		q.Subjects = []check.Subject{{Kind: risk.KindMerchant, Role: risk.RolePayee}}
		for _, asked := range shop.Tokens {
			lookup := risk.TokenLookup{Kind: risk.KindMerchant, Epoch: risk.Epoch(asked.Epoch), Token: risk.Token(asked.Token)}
			q.Subjects[0].Asked = append(q.Subjects[0].Asked, lookup)
		}
	})
}

func TestIndexFindsWhatAScanFinds(t *testing.T) {
	node, random, journal := newTestNode(t, "n1"), rand.New(rand.NewPCG(1, 2)), &checklog.Log{Institution: "acme"}
	find := func(journal *checklog.Log, shop *apiv1.Subject) (ids []string, searchedFrom int64) {
		node.logs.journal = journal
		for request := (&apiv1.ListDecisionsRequest{Subject: shop, Limit: 25}); ; {
			page := node.list(t, request)
			for _, d := range page.Decisions {
				ids = append(ids, d.Id)
			}
			searchedFrom = max(searchedFrom, page.SearchedFromMs)
			if request.After = page.Next; page.Next == "" {
				return ids, searchedFrom
			}
		}
	}
	for _, period := range []struct {
		journal *checklog.Log
		epochs  []uint32
	}{{journal, []uint32{1}}, {nil, []uint32{1}}, {journal, []uint32{1}}, {journal, []uint32{2, 1}}, {journal, []uint32{2}}} {
		node.logs.journal = period.journal
		for range 400 {
			node.recordSale(t, shopWithKeys(random.IntN(20), period.epochs...))
		}
		for _, epochs := range [][]uint32{{2, 1}, {1}, {2}, {2, 1}} {
			shop := shopWithKeys(random.IntN(20), epochs...)
			want, wantFrom := find(nil, shop)
			if got, from := find(journal, shop); !slices.Equal(got, want) || from != wantFrom {
				t.Fatalf("%v, keys %v: got %d decisions from %d, want %d from %d", period, epochs, len(got), from, len(want), wantFrom)
			}
		}
	}
}

func TestRepeatedSearchSkipsUnrelatedDecisions(t *testing.T) {
	const count = 1000
	node := newTestNode(t, "n1")
	node.logs.journal = &checklog.Log{Institution: "acme"}
	for range count {
		node.recordSale(t, shopWithKeys(1, 1))
		node.storeDecision(t, node.now, "guest", "T", "deny")
	}
	request := &apiv1.ListDecisionsRequest{Subject: shopWithKeys(2, 1)}
	node.list(t, request)
	filter, err := ParseFilter(request, "acme")
	if err != nil {
		t.Fatal(err)
	}
	s := &search{Filter: filter, archive: node.Archive, logs: node.logs.allLogs()[:2], budget: maxWork}
	if err := s.findPage(t.Context()); err != nil || maxWork-s.budget > count/10 {
		t.Errorf("the search did %d units of work: %v", maxWork-s.budget, err)
	}
}
