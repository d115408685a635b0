package usecase_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func applyImport(t *testing.T, c *client.Client, author *client.Author, request usecase.Import) usecase.ImportResult {
	t.Helper()
	plan, err := request.Plan(t.Context(), c)
	must(t, err)
	result, err := plan.Apply(t.Context(), author, usecase.ImportWatcher{})
	must(t, err)
	return result
}

// ownSyncOf returns a sync of an own list of devices, which are named after the list and numbered from 1.
func ownSyncOf(name string, count int) usecase.Import {
	request := importOf(risk.KindDevice, name, importLines(name+"-%d", 1, count))
	request.Here, request.OnlyHere, request.Sync = new(risk.Deny), true, true
	return request
}

func TestRepeatedImports(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	c := n.connect("hub")
	author := n.author(c)

	t.Run("an undo of an own list restores or refuses", func(t *testing.T) {
		var imports []*apiv1.OwnList
		for _, count := range []int{10, 6, 7} {
			imports = append(imports, applyImport(t, c, nil, ownSyncOf("undone", count)).OwnList.OwnList)
		}
		must(t, usecase.RequireRestorable(t.Context(), c, imports[2]))
		_, err := c.UndoOwnList(t.Context(), imports[2].Id)
		must(t, err)
		_, nodeErr := c.UndoOwnList(t.Context(), imports[1].Id)
		for _, err := range []error{usecase.RequireRestorable(t.Context(), c, imports[1]), nodeErr} {
			if problem.KindOf(err) != problem.WrongState || !isDenied(t, c, "device=undone-6") {
				t.Errorf("the second undo returned %v, and must leave the list in force", err)
			}
		}
	})

	t.Run("an empty file ends an own list only if confirmed, and can be undone", func(t *testing.T) {
		applyImport(t, c, nil, ownSyncOf("ended", 3))
		empty := ownSyncOf("ended", 0)
		if result := applyImport(t, c, nil, empty); result.HeldBack == nil || !isDenied(t, c, "device=ended-1") {
			t.Fatal("an empty file was not held back")
		}
		empty.Anyway = true
		result := applyImport(t, c, nil, empty)
		if result.HeldBack != nil || isDenied(t, c, "device=ended-1") {
			t.Fatalf("the list is still in force (%v)", result.HeldBack)
		}
		_, err := c.UndoOwnList(t.Context(), result.OwnList.Id)
		must(t, err)
		if !isDenied(t, c, "device=ended-1") {
			t.Error("the undo has not restored the list")
		}
	})

	t.Run("an empty file without a kind names the cause", func(t *testing.T) {
		for _, text := range []string{"", "\ufeff\r\n\r\n", "# no rows\n"} {
			if _, err := importOf(0, "fraud.csv", text).Plan(t.Context(), c); problem.FieldOf(err) != "file" {
				t.Errorf("%q: got %v, want a refusal of the file", text, err)
			}
		}
	})

	t.Run("an older file ends no entry of an own list", func(t *testing.T) {
		for _, step := range []struct {
			count, hoursOld int
			isLastDenied    bool
		}{{4, 2, true}, {3, 3, true}, {3, 3, true}, {3, 1, false}} {
			request := ownSyncOf("dated", step.count)
			request.Input.ModTime = time.Now().Add(-time.Duration(step.hoursOld) * time.Hour)
			must(t, applyImport(t, c, nil, request).HeldBack)
			if isDenied(t, c, "device=dated-4") != step.isLastDenied {
				t.Fatalf("wrong advice after %+v", step)
			}
		}
	})

	t.Run("a file named as a white list needs an explicit list", func(t *testing.T) {
		request := importOf(risk.KindDevice, "设备白名单.txt", "trusted-1\n")
		if _, err := request.Plan(t.Context(), c); problem.FieldOf(err) != "file" {
			t.Errorf("got %v, want a refusal of the file", err)
		}
		chosen, named := request, request
		chosen.HasChosenList = true
		named.NamedList, named.OnlyHere = "trusted", true
		for _, request := range []usecase.Import{chosen, named} {
			_, err := request.Plan(t.Context(), c)
			must(t, err)
		}
	})

	// A long list is renewed by the ids of its listings, and a short one by its records.
	for _, count := range []int{1, risk.MaxItems + 40} {
		for _, order := range [][]string{{"black", "grey"}, {"grey", "black"}} {
			name := fmt.Sprintf("%s-%s-%d", order[0], order[1], count)
			t.Run("a weaker --here leaves a stricter one alone: "+name, func(t *testing.T) {
				importList := func(list string, advice risk.Advice, days int) usecase.ImportResult {
					request := importOf(risk.KindDevice, list, importLines(name+"-%d", 1, count))
					must(t, request.Template.Set("expires", fmt.Sprint(days, "d")))
					request.Here = &advice
					return applyImport(t, c, author, request)
				}
				var last usecase.ImportResult
				for _, list := range slices.Concat(order, []string{"black", "grey"}) {
					if list == "black" {
						importList(list, risk.Deny, 10)
					} else {
						last = importList(list, risk.Observe, 60)
					}
				}
				isTold := slices.ContainsFunc(last.Warnings, func(w usecase.Warning) bool { return w.Kind == usecase.WarnAdviceKept })
				if last.OwnKept != count || !isTold {
					t.Errorf("the grey list kept %d exceptions, and warned: %v", last.OwnKept, isTold)
				}
				if e := exceptionOf(t, c, name+"-1"); e.Advice != "deny" || time.Until(time.UnixMilli(e.ExpiresAtMs)) > 11*24*time.Hour {
					t.Errorf("got %v, want deny for 10 days", e)
				}
				if lowered := importList("black", risk.Limit, 10); lowered.OwnKept != 0 || exceptionOf(t, c, name+"-1").Advice != "limit" {
					t.Errorf("the black list could not lower its own advice: kept %d", lowered.OwnKept)
				}
			})
		}
	}
}

func exceptionOf(t *testing.T, c *client.Client, device string) *apiv1.Override {
	t.Helper()
	subject, err := c.ListedSubject(t.Context(), risk.KindDevice, device)
	must(t, err)
	all, err := c.Overrides(t.Context())
	must(t, err)
	i := slices.IndexFunc(all, func(o *apiv1.Override) bool { return slices.Equal(o.Tokens[0].Token, subject.Tokens[0].Token) })
	if i < 0 {
		t.Fatalf("%s has no exception", device)
	}
	return all[i]
}
