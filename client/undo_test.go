package client_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// listingChange returns a change of a listing. contentLeaf is the index of the ledger entry that
// holds the listing's current content. The API calls it WordsLeaf.
func listingChange(listing, change, state, endedBy string, contentLeaf uint64) *apiv1.ListingChange {
	return &apiv1.ListingChange{Listing: listing, Change: change, Code: 12, State: state, EndedBy: endedBy, WordsLeaf: contentLeaf}
}

func TestUndoPlanClassifiesChanges(t *testing.T) {
	for name, c := range map[string]struct {
		change                                  *apiv1.ListingChange
		ended, revisionsReverted, liftsReverted int
		alreadyUndone                           int
		unaffected                              string
	}{
		"a new listing":                                          {change: listingChange("51.0", "created", "active", "", 51), ended: 1},
		"a listing that the hub has suspended":                   {change: listingChange("51.0", "created", "suspended", "", 51), ended: 1},
		"a listing that the reporter has withdrawn":              {change: listingChange("51.0", "created", "withdrawn", "reporter", 51), ended: 1},
		"a listing that the hub has lifted":                      {change: listingChange("51.0", "created", "withdrawn", "hub", 51), unaffected: "hub"},
		"a listing that a complaint has ended":                   {change: listingChange("51.0", "created", "lifted_error", "complaint", 51), unaffected: "complaint"},
		"a listing that has expired":                             {change: listingChange("51.0", "created", "expired", "time", 51), unaffected: "time"},
		"a purged listing":                                       {change: listingChange("51.0", "created", "", "", 0), unaffected: "time"},
		"a listing that was already undone":                      {change: listingChange("51.0", "created", "undone", "undo", 51), alreadyUndone: 1},
		"a listing that was revised after the range":             {change: listingChange("51.0", "created", "active", "", 60), unaffected: "changed"},
		"an older listing that was revised":                      {change: listingChange("7.3", "revised", "active", "", 52), revisionsReverted: 1},
		"an older listing with its earlier content":              {change: listingChange("7.3", "revised", "active", "", 7), alreadyUndone: 1},
		"an older listing that was lifted":                       {change: listingChange("7.3", "lifted", "withdrawn", "reporter", 7), liftsReverted: 1},
		"an older listing that was lifted and is in force again": {change: listingChange("7.3", "lifted", "active", "", 7), alreadyUndone: 1},
		"an older listing that was lifted as an error":           {change: listingChange("7.3", "lifted", "lifted_error", "reporter", 7), unaffected: "reporter"},
	} {
		plan, err := client.PlanOf(client.UndoRange{From: 51, To: 57}, &apiv1.ListChangesResponse{Leaf: 52, Changes: []*apiv1.ListingChange{c.change}})
		if err != nil {
			t.Fatal(name, err)
		}
		unaffected := map[string]int{}
		if c.unaffected != "" {
			unaffected[c.unaffected] = 1
		}
		if plan.NewListings.Total() != c.ended || plan.RevisedListings.Total() != c.revisionsReverted || plan.LiftedListings.Total() != c.liftsReverted || plan.AlreadyUndone != c.alreadyUndone || !maps.Equal(plan.UnchangedByReason, unaffected) {
			t.Errorf("%s: got %+v", name, plan)
		}
	}
}

func TestPlanCountsCaseOnce(t *testing.T) {
	first, second := listingChange("51.0", "created", "active", "", 51), listingChange("51.1", "created", "active", "", 51)
	first.CaseId, second.CaseId = "51.0", "51.0"
	plan, err := client.PlanOf(client.UndoRange{From: 51, To: 52}, &apiv1.ListChangesResponse{Leaf: 51, Changes: []*apiv1.ListingChange{first, second}})
	if err != nil || plan.NewListings.Total() != 1 || plan.Changes() != 1 {
		t.Errorf("got %+v, %v", plan, err)
	}
}

func TestOpenRangeEndsWithLastChange(t *testing.T) {
	// LeftOut counts the changes that were skipped because they belong to another source list.
	messages := []*apiv1.ListChangesResponse{{Leaf: 52, Changes: []*apiv1.ListingChange{listingChange("52.0", "created", "active", "", 52)}},
		{Leaf: 55, Changes: []*apiv1.ListingChange{listingChange("55.0", "created", "active", "", 55)}}, {LeftOut: 3}}
	for name, c := range map[string]struct {
		r        client.UndoRange
		from, to uint64
	}{
		"a range with both ends":   {client.UndoRange{From: 51, To: 57}, 51, 57},
		"a range without an end":   {client.UndoRange{From: 51}, 51, 56},
		"all changes since a time": {client.UndoRange{Since: time.UnixMilli(1)}, 52, 56},
	} {
		plan, err := client.PlanOf(c.r, messages...)
		if err != nil || plan.From != c.from || plan.To != c.to || plan.UnchangedByReason["source"] != 3 {
			t.Errorf("%s: got %+v, %v", name, plan, err)
		}
	}
}

// An import's result includes its undo command, even after an interruption.
func TestImportResultHasUndoRange(t *testing.T) {
	network := newNetwork(t)
	source := newSource(t, network, risk.KindDevice)
	firstImport := source.importList("a\nb\n")
	if got := firstImport.UndoCommand(); firstImport.err != nil || got != "risknet list undo 1-2" {
		t.Errorf("got %q, %v", got, firstImport.err)
	}
	if secondImport := source.importList("a\nb\n"); secondImport.err != nil || secondImport.UndoCommand() != "" {
		t.Errorf("an import that changes nothing has the undo command %q, %v", secondImport.UndoCommand(), secondImport.err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	report := client.NewReport(risk.KindDevice, time.Now())
	rows, err := report.OpenRows(strings.NewReader(deviceNames(3*risk.MaxItems)), time.Now(), source.options)
	if err != nil {
		t.Fatal(err)
	}
	im := client.Importer{Template: report, Keys: source.keys, InFlight: 1, To: &cancellingSender{Sender: network.author(), cancel: cancel}}
	result, err := im.Run(ctx, rows)
	if err == nil || result.Accepted != risk.MaxItems || result.UndoCommand() != client.UndoCommand(3, 4) {
		t.Errorf("interrupted import: %d accepted, %q, %v", result.Accepted, result.UndoCommand(), err)
	}
}

// Unanswered commands may still be applied later, so the range is left open.
func TestInterruptedImportHasOpenRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newNetwork(t)
		ctx, cancel := context.WithCancel(t.Context())
		report := client.NewReport(risk.KindDevice, time.Now())
		rows, err := report.OpenRows(strings.NewReader(deviceNames(3*risk.MaxItems)), time.Now(), client.RowOptions{Format: client.FormatValues})
		if err != nil {
			t.Fatal(err)
		}
		im := client.Importer{Template: report, Keys: testKeyring(t, 1), InFlight: 1, To: &interruptingSender{Sender: network.author(), cancel: cancel}}
		result, err := im.Run(ctx, rows)
		if err == nil || result.Accepted != risk.MaxItems || result.LedgerRange() != "1-" {
			t.Errorf("%d accepted, %q, %v", result.Accepted, result.LedgerRange(), err)
		}
	})
}

// interruptingSender answers one command. On the next, it cancels the context as Ctrl-C would, and
// never answers.
type interruptingSender struct {
	client.Sender
	cancel   context.CancelFunc
	answered bool
}

func (s *interruptingSender) Do(ctx context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if !s.answered {
		s.answered = true
		return s.Sender.Do(ctx, p, items, bodies)
	}
	s.cancel()
	<-ctx.Done()
	return nil, ctx.Err()
}

// cancellingSender cancels the context during the first command, but still answers it.
type cancellingSender struct {
	client.Sender
	cancel context.CancelFunc
}

func (s *cancellingSender) Do(ctx context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	s.cancel()
	return s.Sender.Do(ctx, p, items, bodies)
}

// changesOfImport returns the change stream for an import that created the given number of listings
// in each ledger entry.
func changesOfImport(from, to uint64, items int) (messages []*apiv1.ListChangesResponse) {
	for leaf := from; leaf < to; leaf++ {
		message := &apiv1.ListChangesResponse{Leaf: leaf}
		for i := range items {
			message.Changes = append(message.Changes, listingChange(risk.ListingID{Leaf: leaf, Item: uint16(i)}.String(), "created", "active", "", leaf))
		}
		messages = append(messages, message)
	}
	return messages
}

func TestInterruptedUndoCanBeContinued(t *testing.T) {
	network := newNetwork(t)
	source := newSource(t, network, risk.KindDevice)
	source.importList("true-1\ntrue-2\n")
	wrongImport := source.importList(deviceNames(4 * risk.MaxItems))
	plan, err := client.PlanOf(client.UndoRange{Reporter: network.reporter, From: wrongImport.From, To: wrongImport.Size}, changesOfImport(wrongImport.From, wrongImport.Size, risk.MaxItems)...)
	if err != nil || wrongImport.err != nil || plan.Changes() != 4*risk.MaxItems {
		t.Fatal(plan.Changes(), err, wrongImport.err)
	}
	networkErr := errors.New("the network is gone")
	firstRun := client.UndoRun{Sender: &failingSender{Sender: network.author(), remaining: 1, err: networkErr}, InFlight: 1}
	if result, err := firstRun.Undo(t.Context(), plan, false); !errors.Is(err, networkErr) || result.Ended != risk.MaxItems || result.Done() != risk.MaxItems {
		t.Errorf("interrupted undo: %+v, %v", result, err)
	}
	progress := 0
	secondRun := client.UndoRun{Sender: network.author(), Progress: func(done int) { progress = max(progress, done) }}
	result, err := secondRun.Undo(t.Context(), plan, false)
	if err != nil || result.Unchanged != risk.MaxItems || result.Ended != 3*risk.MaxItems || len(result.Refused) != 0 || progress != 4*risk.MaxItems {
		t.Errorf("second undo: %+v, progress %d, %v", result, progress, err)
	}
	if listings := network.currentListings(t); len(listings) != 2 {
		t.Errorf("%d listings are current, want the 2 of the earlier import", len(listings))
	}
}

// The node fails after applying the command, so the receipt is lost.
func TestUndoSurvivesLostReceipt(t *testing.T) {
	network := newNetwork(t)
	wrongImport := newSource(t, network, risk.KindDevice).importList("a\nb\n")
	plan, err := client.PlanOf(client.UndoRange{Reporter: network.reporter, From: wrongImport.From, To: wrongImport.Size}, changesOfImport(wrongImport.From, wrongImport.Size, 2)...)
	if err != nil {
		t.Fatal(err)
	}
	isLost := false
	network.loseReceipt = func(int) error {
		if isLost {
			return nil
		}
		isLost = true
		return status.Error(codes.Unavailable, "the node has ended")
	}
	u := client.UndoRun{Sender: network.author()}
	if result, err := u.Undo(t.Context(), plan, false); err != nil || !isLost || result.Ended != 2 {
		t.Errorf("got %+v, %v", result, err)
	}
}

// A draft is a file of commands that wait for a second signature. Its size is limited, so some
// listings must wait for another draft.
func TestLargeUndoNeedsSeveralDrafts(t *testing.T) {
	network := newNetwork(t)
	plan, err := client.PlanOf(client.UndoRange{Reporter: risk.ID{2}, From: 1, To: 101}, changesOfImport(1, 101, risk.MaxItems)...)
	if err != nil {
		t.Fatal(err)
	}
	remaining := plan.FitDraft()
	if remaining == 0 || remaining+plan.Changes() != 100*risk.MaxItems {
		t.Fatalf("%d reports in the draft, %d remaining", plan.Changes(), remaining)
	}
	u := client.UndoRun{Sender: network.author().Drafting(risk.ID{9})}
	_, err = u.Undo(t.Context(), plan, false)
	if _, drafted := errors.AsType[*client.AddedToDraftError](err); !drafted {
		t.Errorf("got %v, want an AddedToDraftError", err)
	}
}
