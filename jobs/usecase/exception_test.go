package usecase_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func TestExceptions(t *testing.T) {
	node := startNetwork(t, 1).connect("hub")
	const day = 24 * time.Hour
	valid := usecase.PutException{Exception: client.Exception{
		Kind: risk.KindDomain, Value: " shop.example ", Advice: risk.Deny, Until: time.Now().Add(day), Comment: " case 17 ",
	}}
	first, err := valid.Plan(t.Context(), node)
	must(t, err)
	wantOnlyWarning(t, first.Warnings, "")
	stored, err := first.Apply(t.Context(), node)
	must(t, err)
	if len(stored) != 1 || stored[0].Comment != "case 17" {
		t.Fatalf("the node has %v", stored)
	}

	type request = usecase.PutException
	for _, c := range []struct {
		name     string
		change   func(*request)
		fault    string
		warning  usecase.WarningKind
		replaced int
	}{
		{name: "the same again", change: func(*request) {}, replaced: 1},
		{name: "other advice", change: func(r *request) { r.Advice = risk.Allow }, warning: usecase.ExceptionReplacesAnother, replaced: 1},
		{name: "only tokens", change: func(r *request) { r.Value, r.Subject = "", first.Subject }, replaced: 1},
		{name: "a shared value on purpose", change: func(r *request) { r.Value, r.Anybody = "qq.com", true }},
		{name: "a shared value", change: func(r *request) { r.Value = "qq.com" }, fault: "is a public mail provider"},
		{name: "no value", change: func(r *request) { r.Value = "" }, fault: "domain: "},
		{name: "a blank comment", change: func(r *request) { r.Comment = " " }, fault: "comment: required"},
		{name: "a long comment", change: func(r *request) { r.Comment = strings.Repeat("x", 513) }, fault: "at most 512 bytes"},
		{name: "a past end", change: func(r *request) { r.Until = time.Now().Add(-day) }, fault: "in the past"},
		{name: "a late end", change: func(r *request) { r.Until = time.Now().Add(181 * day) }, fault: "more than 180 days"},
	} {
		t.Run(c.name, func(t *testing.T) {
			changed := valid
			c.change(&changed)
			plan, err := changed.Plan(t.Context(), node)
			if c.fault != "" {
				wantFaultWith(t, err, c.fault)
				return
			}
			must(t, err)
			wantOnlyWarning(t, plan.Warnings, c.warning)
			if len(plan.Replaced) != c.replaced {
				t.Errorf("it replaces %v", plan.Replaced)
			}
		})
	}

	_, err = usecase.ExtendException{Exception: stored[0], Until: valid.Until}.Plan()
	wantFaultWith(t, err, "already lasts that long")
	_, err = usecase.ExtendException{Exception: stored[0], Until: time.Now().Add(181 * day)}.Plan()
	wantFaultWith(t, err, "more than 180 days")
	later := valid.Until.Add(day)
	extension, err := usecase.ExtendException{Exception: stored[0], Until: later}.Plan()
	must(t, err)
	must(t, extension.Apply(t.Context(), node))
	stored, err = node.Overrides(t.Context())
	must(t, err)
	if len(stored) != 1 || stored[0].ExpiresAtMs != later.UnixMilli() {
		t.Errorf("after the extension, the node has %v", stored)
	}
}
