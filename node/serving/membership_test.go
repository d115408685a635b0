package serving

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// membershipWorld is a store with a checker that follows it, as in a node.
type membershipWorld struct {
	*ledgertest.Ledger
	t       *testing.T
	rng     *rand.Rand
	dir     string
	checker *check.Checker

	epoch      risk.Epoch
	listings   []ownedListing
	complaints []complaintAgainst
	asked      map[risk.TokenLookup]bool
	accepted   map[string]int // commands that had an effect, by step
}

type ownedListing struct {
	id       risk.ListingID
	reporter ledgertest.Author
}

type complaintAgainst struct {
	id       risk.ID
	reporter ledgertest.Author
}

func newMembershipWorld(t *testing.T, seed uint64) *membershipWorld {
	w := &membershipWorld{Ledger: ledgertest.New(t), t: t, rng: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), epoch: 1,
		asked: map[risk.TokenLookup]bool{}, accepted: map[string]int{}}
	w.start()
	t.Cleanup(func() { w.must(w.Store.Close()) })
	w.CreateNetwork([32]byte{1})
	return w
}

func (w *membershipWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *membershipWorld) newChecker(source check.Source) *check.Checker {
	c, err := check.New(check.Config{Members: 1, Now: func() time.Time { return w.At }})
	w.must(err)
	state, err := WholeState(w.Store)
	w.must(err)
	c.Begin(source, state)
	return c
}

func (w *membershipWorld) start() {
	var err error
	w.Store, err = store.Open(w.dir, store.Options{Logger: slog.New(slog.DiscardHandler), MemTableBytes: 16 << 20,
		OnCut: func(changes store.TransactionChanges) { w.checker.ApplyBatch(BatchOf(changes)) }})
	w.must(err)
	w.checker = w.newChecker(Source(w.Store.Reader()))
}

func (w *membershipWorld) restart() {
	w.must(w.Store.Close())
	w.start()
}

// rebuild builds the filter, and waits until Warm has nothing left to do.
func (w *membershipWorld) rebuild() {
	w.must(w.checker.Rebuild(w.t.Context()))
	ctx, stop := context.WithCancel(w.t.Context())
	defer stop()
	go w.checker.Warm(ctx)
	synctest.Wait()
}

func pick[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

func (w *membershipWorld) send(step string, author ledgertest.Author, p risk.Params, items []risk.Item, bodies []risk.Body) []risk.Outcome {
	w.At = w.At.Add(time.Millisecond)
	_, result := w.Try(author, p, items, bodies)
	if result.Refusal == nil && !slices.ContainsFunc(result.Outcomes, func(o risk.Outcome) bool { return o.Status == risk.Refused }) {
		w.accepted[step]++
	}
	return result.Outcomes
}

// newReport returns a report of one of a few subjects, so that reporters meet. One in four is not an ordinary suspect.
func (w *membershipWorld) newReport(kind risk.Kind) (risk.Item, risk.Body) {
	now := w.At.UnixMilli()
	content := risk.ListingBody{Token: risk.Token{byte(w.rng.IntN(8)), byte(w.epoch), 1}, Epoch: w.epoch, Part: risk.CaseRoleSuspect,
		Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2, Reference: fmt.Sprint(w.rng.IntN(3))}
	item := risk.Item{Op: risk.ItemPublish, Kind: kind, Code: pick[uint16](w.rng, 12, 12, 44), Level: 2, List: risk.ListBlack,
		Expiry: now + pick(w.rng, time.Minute, 3*time.Hour, 48*time.Hour, 720*time.Hour).Milliseconds(), SourceDate: now, Origin: risk.Origin{Kind: risk.OriginOwn}}
	switch w.rng.IntN(12) {
	case 0:
		content.Part = risk.CaseRoleVictim
	case 1:
		content.Purposes = risk.PurposeAML
	case 2:
		content.Effective = now + time.Hour.Milliseconds()
	}
	if kind == risk.KindIP { // the same token may be claimed for two scopes
		item.Scope = risk.Scope{Family: risk.FamilyIPv4, Length: pick[uint8](w.rng, 32, 32, 24)}
	} else if w.rng.IntN(3) == 0 {
		content.PlainToken = risk.Token{byte(w.rng.IntN(8)), byte(w.epoch), byte(1 + w.rng.IntN(2))}
		if content.PlainToken == content.Token {
			content.PlainToken = risk.Token{}
		}
		w.asked[risk.TokenLookup{Kind: kind, Token: content.PlainToken}] = true
	}
	w.asked[risk.TokenLookup{Kind: kind, Scope: item.Scope, Token: content.Token}] = true
	data, err := content.Encode()
	w.must(err)
	body := risk.NewBody(data)
	item.Commitment = body.Commit()
	return item, body
}

func (w *membershipWorld) publish(step string, reporter ledgertest.Author, items []risk.Item, bodies []risk.Body) {
	leaf := w.Store.Head().Size
	for i, outcome := range w.send(step, reporter, &risk.Listings{}, items, bodies) {
		if outcome.Status == risk.Created {
			w.listings = append(w.listings, ownedListing{risk.ListingID{Leaf: leaf, Item: uint16(i)}, reporter})
		}
	}
}

func (w *membershipWorld) importReports() {
	items, bodies := make([]risk.Item, 1+w.rng.IntN(3)), make([]risk.Body, 3)
	for i := range items {
		items[i], bodies[i] = w.newReport(pick(w.rng, risk.KindCompany, risk.KindIP))
	}
	w.publish("import", w.Members[w.rng.IntN(2)], items, bodies[:len(items)])
}

func (w *membershipWorld) changeListing(step string, author ledgertest.Author, item risk.Item) {
	body := risk.NewBody(nil)
	item.Commitment = body.Commit()
	w.send(step, author, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
}

func (w *membershipWorld) sendWithText(step string, author ledgertest.Author, p risk.Params) {
	body := risk.NewBody(nil)
	w.send(step, author, p, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body})
}

func (w *membershipWorld) decideComplaint(c complaintAgainst) {
	confirm := risk.ComplaintAnswer{Complaint: c.id, Act: risk.ConfirmListing, Basis: risk.FactsChecked}
	w.sendWithText("confirm", c.reporter, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{confirm}})
	ruling := risk.ComplaintAnswer{Complaint: c.id, Act: pick(w.rng, risk.Amend, risk.Amend, risk.Overturn, risk.Uphold)}
	w.sendWithText("rule on a complaint", w.Hub, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{ruling}})
}

func (w *membershipWorld) step() {
	if len(w.listings) == 0 {
		w.importReports()
		return
	}
	l, now := pick(w.rng, w.listings[max(0, len(w.listings)-8):]...), w.At.UnixMilli()
	ids := []risk.ListingID{l.id}
	switch w.rng.IntN(22) {
	case 0, 1:
		w.changeListing("lift", l.reporter, risk.Item{Op: risk.ItemLift, Target: l.id, Reason: pick(w.rng, risk.LiftWithdrawn, risk.LiftWrongReport)})
	case 2, 3:
		w.changeListing("suspend or resume", w.Hub, risk.Item{Op: pick(w.rng, risk.ItemSuspend, risk.ItemResume), Target: l.id})
	case 4, 5:
		size := w.Store.Head().Size
		w.send("undo", l.reporter, &risk.Undo{Reporter: l.reporter.ID, From: l.id.Leaf + w.rng.Uint64N(min(2, size-l.id.Leaf)), To: size, Listings: ids}, nil, nil)
	case 6, 7:
		c := complaintAgainst{risk.ID{byte(len(w.complaints)), 1}, l.reporter}
		w.complaints = append(w.complaints, c)
		w.sendWithText("complain", w.Hub, &risk.Complain{Filings: []risk.Filing{{Listing: l.id, Complaint: c.id, Ground: risk.WrongFacts}}})
		if w.rng.IntN(3) > 0 {
			w.decideComplaint(c)
		}
	case 8:
		w.send("erase", w.Hub, &risk.Erase{Listings: ids}, nil, nil)
	case 9:
		extension := &risk.Extend{Size: w.Store.Head().Size, Time: now, Expiry: now + 1000*time.Hour.Milliseconds(), SourceDate: now, Listings: ids}
		w.send("extend", l.reporter, extension, nil, nil)
	case 10:
		item, body := w.newReport(risk.KindMerchant)
		item.Origin = risk.LinkOrigin(l.id)
		w.publish("link", w.Hub, []risk.Item{item}, []risk.Body{body})
	case 11, 12:
		w.At = w.At.Add(pick(w.rng, time.Minute, 2*time.Hour, 2*time.Hour, 30*time.Hour, 30*time.Hour, 200*24*time.Hour))
	case 13:
		w.restart()
	case 14, 15:
		w.rebuild()
	case 16:
		w.rotateKeyOrResetTime()
	default:
		w.importReports()
	}
}

func (w *membershipWorld) rotateKeyOrResetTime() {
	if w.rng.IntN(3) == 0 {
		network, err := w.Store.Network()
		w.must(err)
		w.At = w.At.Add(2 * time.Hour) // a wrong clock
		w.importReports()
		w.compare(map[check.TokenStatus]int{})
		w.At = w.At.Add(-2 * time.Hour)
		w.send("reset the time", w.Hub, &risk.ResetTime{Time: w.At.UnixMilli(), Count: network.Resets}, nil, nil)
		return
	}
	w.epoch++
	w.send("open an epoch", w.Hub, &risk.OpenEpoch{Epoch: w.epoch, Commitment: risk.Hash{byte(w.epoch)}}, nil, nil)
	w.send("close an epoch", w.Hub, &risk.CloseEpoch{Epoch: w.epoch - 1}, nil, nil)
}

// sourceWithoutHints hides all methods but those of check.Source.
type sourceWithoutHints struct{ check.Source }

func queryOf(lookup risk.TokenLookup) *check.Query {
	return &check.Query{Subjects: []check.Subject{{Kind: lookup.Kind, Role: risk.RolePayee, Asked: []risk.TokenLookup{lookup}}}}
}

// compare counts the answers that came from memory. It reads only a few listings through the checker, because a read
// would repair a wrong hint.
func (w *membershipWorld) compare(fromMemory map[check.TokenStatus]int) {
	asked := slices.SortedFunc(maps.Keys(w.asked), func(a, b risk.TokenLookup) int {
		return slices.Compare(append(a.Token[:], byte(a.Kind), a.Scope.Length), append(b.Token[:], byte(b.Kind), b.Scope.Length))
	})
	statuses := make([]check.TokenStatus, len(asked))
	_, err := w.checker.LookupTokens("", asked, statuses)
	w.must(err)
	reference := w.newChecker(sourceWithoutHints{Source(w.Store.Reader())}) // without a filter, it always reads the store
	for i, lookup := range asked {
		var want, got risk.Verdict
		isMember, _, err := reference.Member(queryOf(lookup), &want)
		w.must(err)
		if statuses[i] != check.Undetermined && (statuses[i] == check.Listed) != isMember {
			w.t.Fatalf("%+v: the status in memory is %d, but the store has %+v", lookup, statuses[i], want.Reasons)
		}
		if len(want.Reasons) > 1 || statuses[i] != check.Unlisted { // the first reason says that the view is stale
			fromMemory[statuses[i]]++
		}
		if w.rng.IntN(10) == 0 {
			w.must(w.checker.Review(queryOf(lookup), &got))
			if w.must(reference.Review(queryOf(lookup), &want)); !reflect.DeepEqual(got.Reasons, want.Reasons) {
				w.t.Fatalf("%+v: got the reasons %+v, want %+v", lookup, got.Reasons, want.Reasons)
			}
		}
	}
}

func TestMembershipInMemoryAgreesWithTheStore(t *testing.T) {
	accepted, fromMemory := map[string]int{}, map[check.TokenStatus]int{}
	for seed := range uint64(tier.Count(6, 30)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newMembershipWorld(t, seed)
				w.accepted = accepted
				for range 100 {
					w.step()
					w.compare(fromMemory)
				}
			})
		})
	}
	t.Log(accepted, fromMemory)
	for _, step := range []string{"import", "lift", "suspend or resume", "undo", "complain", "rule on a complaint", "erase", "extend", "link", "close an epoch", "reset the time"} {
		if accepted[step] == 0 {
			t.Errorf("the step %q never had an effect", step)
		}
	}
	if fromMemory[check.Listed] == 0 || fromMemory[check.Unlisted] == 0 {
		t.Errorf("the answers from memory were %v, want both kinds", fromMemory)
	}
}

func TestListedTokensNeedNoReadAfterAnImportOrARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMembershipWorld(t, 1)
		w.rebuild()
		tokens := []risk.Token{{1}, {2}, {3}}
		expect := func(when string, want ...check.TokenStatus) {
			t.Helper()
			asked, got := make([]risk.TokenLookup, len(tokens)), make([]check.TokenStatus, len(tokens))
			for i, token := range tokens {
				asked[i] = risk.TokenLookup{Kind: risk.KindPhone, Token: token}
			}
			if _, err := w.checker.LookupTokens("", asked, got); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: got %v, %v; want %v", when, got, err, want)
			}
		}
		first := w.Report(w.Members[0], 2, tokens...)
		w.Report(w.Members[1], 2, tokens[1])
		expect("after an import", check.Listed, check.Listed, check.Listed)
		w.Change(w.Members[0], risk.ItemLift, risk.LiftWithdrawn, first)
		expect("after a lift", check.Unlisted, check.Listed, check.Listed)
		w.rebuild()
		expect("after a rebuild", check.Unlisted, check.Listed, check.Listed)
		w.restart()
		expect("before the filter is built", check.Undetermined, check.Undetermined, check.Undetermined)
		w.rebuild()
		expect("after a restart", check.Unlisted, check.Listed, check.Listed)
	})
}
