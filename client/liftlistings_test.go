package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// deviceNames returns a list of count devices.
func deviceNames(count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "device-%06d\n", i)
	}
	return text.String()
}

func TestImportReportsProgressWhileEndingListings(t *testing.T) {
	const count = 3*risk.MaxItems + 7
	source := newSource(t, newNetwork(t), risk.KindDevice)
	// Sync lifts (ends) the listings that the file lacks. Anyway permits that even for most of
	// them.
	source.importer.Sync, source.importer.Anyway = true, true
	if got := source.importList(deviceNames(count)); got.err != nil || got.Accepted != count {
		t.Fatal(got.counts(), got.err)
	}
	var progress []string
	source.importer.Stage = func(name string, total int) func(int) {
		return func(done int) { progress = append(progress, fmt.Sprintf("%s %d of %d", name, done, total)) }
	}
	if got := source.importList(""); got.err != nil || got.Lifted != count || len(source.n.currentListings(t)) != 0 {
		t.Fatal(got.Lifted, got.err, len(source.n.currentListings(t)))
	}
	for _, want := range []string{"compare 1536 of 0", "lift 1543 of 1543"} {
		if !slices.Contains(progress, want) {
			t.Errorf("want progress report %q, got %q", want, progress)
		}
	}
}

// When a lift command fails, the import returns the error and still counts the earlier lifts.
func TestFailedLiftReturnsError(t *testing.T) {
	const count = 20 * risk.MaxItems
	source := newSource(t, newNetwork(t), risk.KindDevice)
	source.importer.Sync, source.importer.Anyway, source.importer.InFlight = true, true, 1
	source.importList(deviceNames(count))
	networkErr := errors.New("the network is gone")
	source.importer.To = &failingSender{Sender: source.importer.To, remaining: 2, err: networkErr}
	got := source.importList("")
	if !errors.Is(got.err, networkErr) || got.Lifted != 2*risk.MaxItems {
		t.Errorf("%d lifted (%v)", got.Lifted, got.err)
	}
	source.importer.To = source.n.author()
	if got := source.importList(""); got.err != nil || got.Lifted != count-2*risk.MaxItems {
		t.Errorf("second import: %d lifted (%v)", got.Lifted, got.err)
	}
}

// failingSender sends a limited number of commands, and then returns errors.
type failingSender struct {
	client.Sender
	remaining int
	err       error
}

func (f *failingSender) Do(ctx context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if f.remaining--; f.remaining < 0 {
		return nil, f.err
	}
	return f.Sender.Do(ctx, p, items, bodies)
}
