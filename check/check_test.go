package check

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

func TestCheckWithoutAStateFails(t *testing.T) {
	c, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Check(queryFor(keyNumber(1)), &risk.Verdict{}); !errors.Is(err, ErrEmpty) {
		t.Errorf("the error is %v", err)
	}
	if err := c.Rebuild(context.Background()); !errors.Is(err, ErrEmpty) {
		t.Errorf("Rebuild: got %v, want ErrEmpty", err)
	}
}

// A view is the checker's snapshot of the listings. MarkViewComplete confirms that it is up to date.
func TestViewIsStaleUntilMarkedComplete(t *testing.T) {
	c, _ := New(Config{StaleAdvice: risk.Limit})
	if err := c.Reset(context.Background(), newTestSource(), Batch{}); err != nil {
		t.Fatal(err)
	}
	v := mustCheck(t, c, queryFor(keyNumber(1)))
	if v.Advice != risk.Limit || !v.Stale || v.Reasons[0].Rule != risk.ReasonStale || c.Age() != math.MaxInt64 {
		t.Errorf("the verdict is %+v", v)
	}
}

func TestAgeGrowsWhenTheWallClockIsSetBackOrTheMachineSleeps(t *testing.T) {
	fresh := time.Now()
	for name, now := range map[string]time.Time{
		"only the monotonic clock advanced": fresh.Add(time.Minute).AddDate(0, 0, 0),
		"only the wall clock advanced":      fresh.Round(0).Add(time.Minute),
	} {
		c := newChecker(t, newTestSource(), 0, Config{Now: func() time.Time { return now }})
		c.MarkViewComplete(fresh)
		if c.Age() != time.Minute {
			t.Errorf("%s: the age is %v", name, c.Age())
		}
	}
}

func TestQueryErrorsNameTheField(t *testing.T) {
	one := Subject{Kind: risk.KindIP, Role: risk.RolePayer}
	many := one
	many.Asked = make([]risk.TokenLookup, risk.MaxTokenLookups/2+1)
	for i := range many.Asked {
		many.Asked[i].Kind = risk.KindIP
	}
	c := newChecker(t, newTestSource(), 0, Config{})
	for _, test := range []struct {
		name  string
		query Query
		field string
	}{
		{"too many subjects", Query{Subjects: make([]Subject, risk.MaxSubjects+1)}, "subjects"},
		{"too many tokens", Query{Subjects: []Subject{many, many}}, "subjects"},
		{"no kind", Query{Subjects: []Subject{one, {Role: risk.RolePayee}}}, "subjects[1].kind"},
		{"an unknown kind", Query{Subjects: []Subject{{Kind: risk.Kinds, Role: risk.RolePayee}}}, "subjects[0].kind"},
		{"no role", Query{Subjects: []Subject{{Kind: risk.KindIP}}}, "subjects[0].role"},
		{"an unknown kind asked", Query{Subjects: []Subject{{Kind: risk.KindIP, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: 200}}}}}, "subjects[0].asked[0].kind"},
		{"a negative age", Query{MaxAge: -1}, "max_age"},
	} {
		err := c.Check(&test.query, &risk.Verdict{})
		if refused, ok := errors.AsType[*QueryError](err); !ok || refused.Field != test.field {
			t.Errorf("%s: the error is %v", test.name, err)
		}
	}
}

func TestConfigErrorsNameTheField(t *testing.T) {
	for field, config := range map[string]Config{
		"max_age":       {MaxAge: -1},
		"retry_after":   {RetryAfter: -1},
		"recent_keys":   {RecentKeys: -1},
		"stale_advice":  {StaleAdvice: 99},
		"damage_advice": {DamageAdvice: risk.Allow},
	} {
		if _, err := New(config); err == nil || !strings.HasPrefix(err.Error(), field+":") {
			t.Errorf("%s: the error is %v", field, err)
		}
	}
}

func TestCheckRetriesIfSourceDropsTheVersionBeingRead(t *testing.T) {
	source := newTestSource()
	k := keyNumber(1)
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(source.list(k))
	hasDroppedVersion := false
	fault := func(uint64, Key) error {
		if !hasDroppedVersion {
			hasDroppedVersion = true
			c.ApplyBatch(source.list(keyNumber(2)))
			source.dropOldVersions()
		}
		return nil
	}
	source.onRead.Store(&fault)
	v := mustCheck(t, c, queryFor(k))
	if !v.Listed || v.Head.Size != 2 || len(v.Reasons) != 1 || c.Stats().Retries != 1 || c.Stats().Damage != 0 {
		t.Errorf("the verdict is %+v, the counts %+v", v, c.Stats())
	}
}

// A listing that cannot be read counts as damaged data. The check returns DamageAdvice and raises
// an alarm.
func TestUnreadableListingIsDamage(t *testing.T) {
	for name, fault := range map[string]error{
		"a version that is still missing after retries": fmt.Errorf("version 1: %w", ErrGone),
		"a broken disk": errors.New("checksum mismatch"),
	} {
		source := newTestSource()
		var alarm error
		c := newChecker(t, source, 0, Config{DamageAdvice: risk.HoldFunds, Alarm: func(err error) { alarm = err }})
		c.ApplyBatch(source.list(keyNumber(1)))
		failRead := func(uint64, Key) error { return fault }
		source.onRead.Store(&failRead)
		v := mustCheck(t, c, queryFor(keyNumber(1)))
		if v.Advice != risk.HoldFunds || !v.Listed || len(v.Reasons) != 1 || v.Reasons[0].Rule != risk.ReasonDamage {
			t.Errorf("%s: the verdict is %+v", name, v)
		}
		damage, ok := errors.AsType[*DamageError](alarm)
		if !ok || damage.Key != keyNumber(1) || !errors.Is(alarm, fault) || c.Stats().Damage != 1 {
			t.Errorf("%s: the alarm is %v", name, alarm)
		}
		if strings.Contains(alarm.Error(), keyNumber(1).Token.String()) {
			t.Errorf("%s: the alarm's text shows a token: %v", name, alarm)
		}
	}
}

func TestRemovedKeyStaysInFilterIfSourceCannotBeRead(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(source.list(keyNumber(1)))
	failRead := func(uint64, Key) error { return errors.New("the disk is slow") }
	source.onRead.Store(&failRead)
	c.ApplyBatch(source.unlist(keyNumber(1)))
	k := keyNumber(1)
	if known, _ := c.Load().filter.lookup(c.hasher.fingerprint(k), k); known != hit {
		t.Error("the key is gone from the filter")
	}
}

func TestWaitReturnsAtLedgerSizeOrDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := newTestSource()
		c := newChecker(t, source, 0, Config{})
		got := make(chan uint64)
		go func() {
			v, err := c.Wait(t.Context(), 2)
			if err != nil {
				t.Error(err)
				v = &View{}
			}
			got <- v.Head.Size
		}()
		synctest.Wait()
		c.ApplyBatch(source.list(keyNumber(1)))
		synctest.Wait()
		select {
		case size := <-got:
			t.Errorf("the wait ended at size %d", size)
		default:
		}
		c.ApplyBatch(source.list(keyNumber(2)))
		if size := <-got; size != 2 {
			t.Errorf("the wait ended at size %d", size)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.Wait(ctx, 3); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the error is %v", err)
		}
	})
}

func TestOldBatchIsIgnored(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	old := source.list(keyNumber(1))
	c.ApplyBatch(source.list(keyNumber(2)))
	c.ApplyBatch(old)
	if c.Load().Version != 2 {
		t.Errorf("the version is %d", c.Load().Version)
	}
}

func TestExplainUsesTheFactsOfTheCheck(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	batch := source.list(keyNumber(1))
	batch.Rules = []RuleSet{{1, []byte(ruleTexts["cautious"])}}
	c.ApplyBatch(batch)
	q := queryFor(keyNumber(1))
	if _, err := c.Explain(q); err == nil {
		t.Error("a query was explained before it was checked")
	}
	q.Payment.Amount = 5000
	v := mustCheck(t, c, q)
	c.ApplyBatch(source.unlist(keyNumber(1)))
	traces, err := c.Explain(q)
	if err != nil || len(v.Reasons) != 2 {
		t.Fatalf("%v, the verdict is %+v", err, v)
	}
	for _, trace := range traces {
		if want := trace.Rule.ID != "two-voices"; trace.Fired != want {
			t.Errorf("%s fired: %v", trace.Rule.ID, trace.Fired)
		}
	}
}

// editedSource behaves like a damaged Source. The listings that it returns do not match the
// checksum in the filter.
type editedSource struct {
	*testSource
	edit func(list []risk.ListingDetail) []risk.ListingDetail
}

func (p *editedSource) Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, ListingChecksum, error) {
	list, _, err := p.testSource.Standing(version, kind, token)
	list = p.edit(list)
	return list, sumOf(list), err
}

// The data counts as damaged if the source omits a listing or returns an outdated one.
func TestFewerOrOlderListingsAreDamage(t *testing.T) {
	all := func(list []risk.ListingDetail) []risk.ListingDetail { return list }
	for name, corrupt := range map[string]func([]risk.ListingDetail) []risk.ListingDetail{
		"one of two": func(list []risk.ListingDetail) []risk.ListingDetail { return list[:1] },
		"none":       func([]risk.ListingDetail) []risk.ListingDetail { return nil },
		"an outdated listing": func(list []risk.ListingDetail) []risk.ListingDetail {
			older := slices.Clone(list)
			older[1].Listing.ID.Leaf -= 2
			older[1].Listing.State = risk.Withdrawn
			return older
		},
	} {
		for _, rebuilt := range []bool{false, true} {
			source := &editedSource{newTestSource(), all}
			var alarms []error
			c := newChecker(t, source, 0, Config{Alarm: func(err error) { alarms = append(alarms, err) }})
			c.ApplyBatch(source.list(keyNumber(1)))
			c.ApplyBatch(source.list(keyNumber(1), keyNumber(2)))
			if rebuilt {
				if err := c.Rebuild(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if v := mustCheck(t, c, queryFor(keyNumber(1))); !v.Listed || len(alarms) > 0 {
				t.Fatalf("%s: before the damage: %+v, %v", name, v, alarms)
			}
			source.edit = corrupt
			v := mustCheck(t, c, queryFor(keyNumber(1)))
			if !v.Listed || v.Advice != c.config.DamageAdvice || len(v.Reasons) != 1 || len(alarms) != 1 {
				t.Errorf("%s, rebuilt %v: %+v, %v", name, rebuilt, v, alarms)
			}
		}
	}
}

// Facts are the values that rules read. A check clears only the facts that it filled in, and none
// may leak into the next check.
func TestFactsAreResetAfterEachCheck(t *testing.T) {
	book := newTestSource()
	c := newChecker(t, book, 0, Config{Dynamics: NewVelocityCounters(1000, 0, 0), MaxAge: time.Hour})
	listed := keysFrom(0, 4)
	b := book.list(listed...)
	b.Rules = []RuleSet{{Version: 1, Text: []byte(velocityRules)}}
	c.ApplyBatch(b)
	for _, asked := range [][]Key{listed, keysFrom(100, 4)} {
		requireNoFactLeft(t, c, asked)
	}
}

func requireNoFactLeft(t *testing.T, c *Checker, asked []Key) {
	t.Helper()
	q, v := queryFor(asked...), &risk.Verdict{}
	for i := range q.Subjects {
		q.Subjects[i].Role = risk.Role(i%int(risk.Roles-1) + 1)
	}
	q.Payment = risk.Payment{Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}
	for range 3 {
		if err := c.Check(q, v); err != nil {
			t.Fatal(err)
		}
	}
	q.work.resetVelocity()
	q.work.facts.ResetOnly(q.work.filledFacts)
	all := append(append([]rules.SubjectFacts{q.work.facts.Any}, q.work.facts.ByRole[:]...), q.work.facts.ByKind[:]...)
	for i := range all {
		all[i].Codes = nil
		if !reflect.DeepEqual(all[i], rules.SubjectFacts{}) {
			t.Errorf("subject facts %d were not cleared: %+v", i, all[i])
		}
	}
}
