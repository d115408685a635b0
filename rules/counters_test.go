package rules

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func counterSet(counters, when string) []byte {
	return []byte("name: a\non_error: {pre: step_up, in: step_up, post: observe}\n" + counters +
		"\n# The rules.\nrules:\n  - id: a\n    phase: in\n    when: " + when + "\n    advice: step_up\n    reason: {en: A., zh: 甲。}\n")
}

func TestCounterIsItsDefinition(t *testing.T) {
	idOf := func(counters string) uint64 {
		t.Helper()
		p, err := CompileOwn(counterSet(counters, "payment.amount > 1"))
		if err != nil {
			t.Fatal(err)
		}
		return p.Set().Counters[0].ID
	}
	const fact = "facts: {f: {type: bool, meaning: {en: a, zh: a}, default: "
	for _, c := range []struct {
		a, b   string
		isSame bool
	}{
		{"counters: {a: {by: payer, window: 24h}}", "counters: {b: {window: 1d, only: attempts, by: [payer]}}", true},
		{"counters: {a: {by: ip, window: 1h, where: payment.amount>1}}", "counters: {a: {by: ip, window: 1h, where: payment.amount > 1}}", true},
		{"counters: {a: {by: ip, window: 1h}}", "utc_offset: '+01:00'\ncounters: {a: {by: ip, window: 1h}}", true},
		{"counters: {a: {by: ip, window: day}}", "utc_offset: '+01:00'\ncounters: {a: {by: ip, window: day}}", false},
		{"counters: {a: {by: [payer, payee], window: 1h}}", "counters: {a: {by: [payee, payer], window: 1h}}", false},
		{fact + "true}}\ncounters: {a: {by: ip, window: 1h, where: facts.f}}", fact + "false}}\ncounters: {a: {by: ip, window: 1h, where: facts.f}}", false},
	} {
		if got := idOf(c.a) == idOf(c.b); got != c.isSame {
			t.Errorf("%s and %s: got same = %t", c.a, c.b, got)
		}
	}
	// Saved counters are found by this number.
	if got := idOf("counters: {a: {by: payer, only: paid, window: year}}"); got != 0xc79ce5ff1f72 {
		t.Errorf("got the id %#x", got)
	}
}

func TestBadCounterGetsOneProblemThatNamesItsField(t *testing.T) {
	for definition, field := range map[string]string{
		"{by: payer}":                                                "window",
		"{by: payr, window: 1h}":                                     "counters.c.by",
		"{by: [payer, payee, card], window: 1h}":                     "counters.c.by",
		"{by: payer, window: 30s}":                                   "counters.c.window",
		"{by: payer, window: 367d}":                                  "counters.c.window",
		"{by: payer, window: 1h, only: approved}":                    "counters.c.only",
		"{by: payer, window: 90d, distinct: card}":                   "distinct",
		"{by: payer, window: 1h, only: paid, distinct: card}":        "distinct",
		"{by: card, window: 1h, read_for: payer}":                    "read_for",
		"{by: payer, window: 1h, where: payee.listed}":               "payee.listed",
		"{by: payer, window: 1h, where: payer.count_1h > 1}":         "payer.count_1h",
		"{by: payer, window: 1h, where: counters.c.count > 1}":       "counters.c.count",
		"{by: payer, window: 1h, where: payment.amount}":             "bool",
		"{by: payer, window: 1h, where: payment.amount > 1, wat: 1}": "wat",
	} {
		_, err := Compile(counterSet("counters: {c: "+definition+"}", "counters.c.count > 1"))
		if problems, _ := err.(Problems); len(problems) != 1 || !strings.Contains(problems[0].Text, field) || problems[0].Line != 3 {
			t.Errorf("%s: got %v, want one problem about %s", definition, err, field)
		}
	}
}

func TestCountersNeedProtocol13(t *testing.T) {
	p, err := Compile(counterSet("counters: {c: {by: payer, window: 1h}}", "payment.amount > 1"))
	if err != nil {
		t.Fatal(err)
	}
	if protocol, _ := p.NeededProtocol(); protocol != 13 {
		t.Errorf("got protocol %d", protocol)
	}
}

func TestCalendarWindowBeginsAtLocalMidnight(t *testing.T) {
	for _, hours := range []int{-5, 0, 8} {
		zone := time.FixedZone("", hours*3600)
		at := time.Date(2028, 3, 1, 0, 0, 0, 0, zone).UnixMilli() - 1
		for calendar, want := range map[string]time.Time{
			"day": time.Date(2028, 2, 29, 0, 0, 0, 0, zone), "month": time.Date(2028, 2, 1, 0, 0, 0, 0, zone), "year": time.Date(2028, 1, 1, 0, 0, 0, 0, zone),
		} {
			w := Window{Calendar: calendar, OffsetMillis: int64(hours) * hourMillis}
			if got := w.Start(at); got != want.UnixMilli() || w.Start(got) != got {
				t.Errorf("%s at %+d: got %v", calendar, hours, time.UnixMilli(got).In(zone))
			}
		}
	}
}

func TestLintFindsMistakesWithCounters(t *testing.T) {
	const known = "counters: {c: {by: [payer, payee], window: 30d}}"
	for _, c := range []struct{ counters, when, want string }{
		{known, "payment.amount > 900000 && counters.c.count == 0", "counters.c.history"},
		{known, "payment.amount > 900000 && counters.c.count == 0 && counters.c.history >= 7 * DAY", ""},
		{known, "counters.c.count == 0 && counters.c.history >= 90 * DAY", "longer window"},
		{known, "counters.c.count > 0 && counters.c.since_last >= 30 * DAY", ""},
		{known, "counters.c.amount / counters.c.count > 900000", "divides by"},
		{known, "counters.c.count > 0 && counters.c.amount / counters.c.count > 900000", ""},
		{"counters: {c: {by: ip, window: 1h, where: payment.amount > 2 && payment.amount < 1}}", "counters.c.count > 1", "never be true"},
	} {
		p, err := Compile(counterSet(c.counters, c.when))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Warnings(); len(got) != min(1, len(c.want)) || len(got) == 1 && !strings.Contains(got[0].Text, c.want) {
			t.Errorf("%s: got %v, want %q", c.when, got, c.want)
		}
	}
}

func TestAdditionBringsItsCounters(t *testing.T) {
	addition := func(id, counter string) []byte {
		return []byte("counters:\n  " + counter + "\nrules:\n  - {id: " + id + ", phase: in, when: counters." + counter[:1] + ".count > 1, advice: deny, reason: {en: A., zh: 甲。}}\n")
	}
	for _, set := range [][]byte{
		counterSet("counters:\n  c: {by: ip, window: 1h} # kept\n", "counters.c.count > 1"),
		counterSet("counters: {c: {by: ip, window: 1h}}", "counters.c.count > 1"),
		[]byte(`{"name": "a", "on_error": {"pre": "deny", "in": "deny", "post": "deny"}, "counters": {"c": {"by": "ip", "window": "1h"}},
			"rules": [{"id": "a", "phase": "in", "when": "counters.c.count > 1", "advice": "deny", "reason": {"en": "A.", "zh": "甲。"}}]}`),
	} {
		for added, want := range map[[2]string][]string{
			{"b", "d: {by: card, window: 1h}"}: {"d"}, {"b", "c: {by: ip, window: 60m}"}: nil, {"a", "c: {by: ip, window: 2h}"}: {"c"},
		} {
			merged, err := Merge(set, addition(added[0], added[1]))
			if err != nil || !slices.Equal(merged.Counters, want) {
				t.Fatalf("%v: got %+v and error %v", added, merged, err)
			}
			if comment := "# The rules."; strings.Count(string(merged.Source), comment) != strings.Count(string(set), comment) {
				t.Errorf("the comment has changed:\n%s", merged.Source)
			}
		}
		if _, err := Merge(set, addition("b", "c: {by: ip, window: 2h}")); err == nil {
			t.Error("an addition has changed the counter of another rule")
		}
	}
}

func TestUnknownValueOfACounterNamesTheKnownOnes(t *testing.T) {
	for name, want := range map[string]string{"counters.c.sum": "gives amount, count,", "counters.c": "gives amount, count,", "c.count": "write counters.c.count"} {
		if _, err := Compile(counterSet("counters: {c: {by: payer, window: 1h}}", name+" > 1")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}
