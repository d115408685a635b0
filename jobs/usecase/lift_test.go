package usecase_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// listRows imports rows as the list with the given name. A row maps kinds to identifiers.
func (n *network) listRows(c *client.Client, source string, rows ...map[string]string) client.ImportResult {
	n.t.Helper()
	var lines strings.Builder
	for _, row := range rows {
		must(n.t, json.NewEncoder(&lines).Encode(row))
	}
	author := n.author(c)
	importer := &client.Importer{Template: client.NewReport(0, time.Now()), To: author, Source: source}
	importer.Reject = func(reject client.Reject) error {
		n.t.Errorf("rejected: %s", reject.Reason)
		return nil
	}
	must(n.t, importer.Template.Set("code", "12"))
	must(n.t, c.PrepareImport(n.t.Context(), importer, author.Reporter))
	reader, err := importer.Template.OpenRows(strings.NewReader(lines.String()), time.Time{}, client.RowOptions{Format: client.FormatNDJSON})
	must(n.t, err)
	result, err := importer.Run(n.t.Context(), reader)
	must(n.t, err)
	n.awaitSync()
	return result
}

func merchantRows(merchants ...string) (rows []map[string]string) {
	for _, merchant := range merchants {
		rows = append(rows, map[string]string{"merchant": merchant})
	}
	return rows
}

func (n *network) listingOfMerchant(c *client.Client, merchant string) *apiv1.Listing {
	n.t.Helper()
	n.awaitSync()
	listings, err := c.Listings(n.t.Context(), risk.KindMerchant, merchant, 0)
	must(n.t, err)
	return listings[0]
}

func TestLift(t *testing.T) {
	n := startNetwork(t, 2)
	hub, member := n.connect("hub"), n.connect("member-1")
	n.listRows(member, "monday", merchantRows("0102/TWICE", "0102/ONE", "0102/ENDS")...)
	n.listRows(member, "master", merchantRows("0102/TWICE")...)
	n.listRows(member, "cases", map[string]string{"merchant": "0102/CASE", "phone": "13800138000"})
	n.listRows(hub, "hub", merchantRows("0102/HUB")...)
	own, foreign := n.listingOfMerchant(member, "0102/ONE"), n.listingOfMerchant(member, "0102/HUB")
	disputed := proto.CloneOf(own)
	disputed.State = risk.Disputed.String()
	idsOf := func(texts ...string) (ids []risk.ListingID) {
		for _, text := range texts {
			id, err := risk.ParseItemID(text)
			must(t, err)
			ids = append(ids, id)
		}
		return ids
	}
	const withdrawn, mistake, merchant = risk.LiftWithdrawn, risk.LiftWrongReport, risk.KindMerchant

	for _, c := range []struct {
		name              string
		byHub             bool
		request           usecase.Lift
		fault             string
		warning           usecase.WarningKind
		confirms, canUndo bool
	}{
		{name: "one listing", request: usecase.Lift{Listing: own, Reason: withdrawn}, canUndo: true},
		{name: "a mistake", request: usecase.Lift{Listing: own, Reason: mistake}, warning: usecase.LiftLowersWeight},
		{name: "an open complaint", request: usecase.Lift{Listing: disputed, Reason: withdrawn}, warning: usecase.LiftConcedesComplaint},
		{name: "two imports", request: usecase.Lift{Kind: merchant, Identifier: "0102/TWICE", Reason: withdrawn}, confirms: true, canUndo: true},
		{name: "21 ids", request: usecase.Lift{IDs: slices.Repeat(idsOf(own.Id), 21), Reason: withdrawn}, confirms: true, canUndo: true},
		{name: "a case", request: usecase.Lift{Kind: merchant, Identifier: "0102/CASE", Reason: withdrawn}, warning: usecase.LiftEndsCase, canUndo: true},
		{name: "alone", request: usecase.Lift{Kind: merchant, Identifier: "0102/CASE", Reason: withdrawn, Alone: true}, canUndo: true},
		{name: "alone as the reason", request: usecase.Lift{Kind: merchant, Identifier: "0102/CASE", Reason: risk.LiftKeepingCase}, canUndo: true},
		{name: "any id by the hub", byHub: true, request: usecase.Lift{IDs: idsOf(own.Id, foreign.Id), Reason: withdrawn}},
		{name: "another's id", request: usecase.Lift{IDs: idsOf(own.Id, foreign.Id), Reason: withdrawn}, fault: "belongs to another institution"},
		{name: "another's listing", request: usecase.Lift{Listing: foreign, Reason: withdrawn}, fault: "belongs to another institution"},
		{name: "another's identifier", request: usecase.Lift{Kind: merchant, Identifier: "0102/HUB", Reason: withdrawn}, fault: "has no shared listing"},
		{name: "no listing", request: usecase.Lift{Reason: withdrawn}, fault: "no listing was specified"},
		{name: "no reason", request: usecase.Lift{Listing: own}, fault: "reason: required"},
		{name: "a mistake alone", request: usecase.Lift{Listing: own, Reason: mistake, Alone: true}, fault: "applies to the whole case"},
		{name: "a long note", request: usecase.Lift{Listing: own, Reason: withdrawn, Note: strings.Repeat("x", 513)}, fault: "note: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := member
			if c.byHub {
				node = hub
			}
			plan, err := c.request.Plan(t.Context(), node)
			if c.fault != "" {
				wantFaultWith(t, err, c.fault)
				return
			}
			must(t, err)
			wantOnlyWarning(t, plan.Warnings, c.warning)
			if plan.NeedsConfirmation != c.confirms || plan.CanUndo != c.canUndo {
				t.Errorf("NeedsConfirmation is %t, and CanUndo is %t", plan.NeedsConfirmation, plan.CanUndo)
			}
		})
	}

	t.Run("an extension needs an own listing and a later end", func(t *testing.T) {
		later := time.UnixMilli(own.ExpiresAtMs).Add(time.Hour)
		_, err := extension(foreign, later).Plan(t.Context(), member)
		wantFaultWith(t, err, "belongs to another institution")
		_, err = extension(own, time.Now().Add(time.Hour)).Plan(t.Context(), member)
		wantFaultWith(t, err, "already lasts that long")
		plan, err := extension(own, later).Plan(t.Context(), member)
		must(t, err)
		_, err = plan.Apply(t.Context(), n.author(member))
		must(t, err)
		if got := n.listingOfMerchant(member, "0102/ONE").ExpiresAtMs; got != later.UnixMilli() {
			t.Errorf("the listing ends at %d, want %d", got, later.UnixMilli())
		}
	})

	t.Run("a lifted listing can be neither lifted nor extended", func(t *testing.T) {
		plan, err := usecase.Lift{Kind: merchant, Identifier: "0102/ENDS", Reason: withdrawn}.Plan(t.Context(), member)
		must(t, err)
		wantOnlyWarning(t, plan.Afterwards, usecase.LiftMayBeImported)
		_, err = plan.Apply(t.Context(), n.author(member), nil)
		must(t, err)
		ended := n.listingOfMerchant(member, "0102/ENDS")
		_, err = usecase.Lift{Listing: ended, Reason: withdrawn}.Plan(t.Context(), member)
		wantFaultWith(t, err, "is no longer current")
		_, err = extension(ended, time.UnixMilli(own.ExpiresAtMs).Add(time.Hour)).Plan(t.Context(), member)
		wantFaultWith(t, err, "is no longer current")
	})
}

func wantFaultWith(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

// wantOnlyWarning wants no warning if kind is empty.
func wantOnlyWarning(t *testing.T, warnings usecase.Warnings, kind usecase.WarningKind) {
	t.Helper()
	if len(warnings) > 1 || len(warnings) == 1 && !warnings.Has(kind) || len(warnings) == 0 && kind != "" {
		t.Errorf("got the warnings %v, want only %q", warnings, kind)
	}
}

func extension(l *apiv1.Listing, until time.Time) usecase.EditListing {
	return usecase.EditListing{Listing: l, Values: map[string]string{"expires": until.Format(time.RFC3339Nano)}, OnlyExtends: true}
}
