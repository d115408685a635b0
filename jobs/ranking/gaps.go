package ranking

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

// Gaps describes what a table leaves out. The zero value means nothing.
type Gaps struct {
	Unreachable    []string // nodes that did not respond
	LeftOut        uint64   // decisions of the period that a node could not store
	CompleteFromMs int64    // earlier decisions of the period were deleted
	ReadFromMs     int64    // earlier decisions were not read, because there are too many

	Missing []*apiv1.MissingHistory

	LacksIndex bool // a node has no token index
	Uncounted  int  // merchants that could not be ranked by their share in time

	WithoutMerchant int // payments whose payee is not a merchant
}

func (g *Gaps) addUnreachable(names []string) {
	g.Unreachable = slices.Compact(slices.Sorted(slices.Values(append(g.Unreachable, names...))))
}

// readCoverage finds out whether the nodes have all of the period's decisions with at least an advice.
func (t *Table) readCoverage(ctx context.Context, node stored.Searcher, advice string) error {
	request := &apiv1.ListDecisionsRequest{FromMs: t.FromMs, Advice: advice, Limit: 1}
	_, err := node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		t.addUnreachable(page.Unreachable)
		t.LeftOut, t.Missing = max(t.LeftOut, page.LeftOut), page.Missing // each page describes the whole period
		if page.KeptFromMs > t.FromMs {
			t.CompleteFromMs = max(t.CompleteFromMs, page.KeptFromMs)
		}
		return nil
	})
	return err
}

// Warnings says what the table leaves out. formatTime formats Unix milliseconds.
func (t *Table) Warnings(formatTime func(int64) string) (texts []i18n.Text) {
	add := func(applies bool, text i18n.Text) {
		if applies {
			texts = append(texts, text)
		}
	}
	add(t.Order == ByPayers, i18n.Textf("Payments cannot be counted, so merchants are ranked by payers, without a share."))
	add(len(t.Unreachable) > 0, i18n.Textf("Not all decisions of %s have been copied to this node yet.", strings.Join(t.Unreachable, ", ")))
	for _, m := range t.Missing {
		texts = append(texts, i18n.Textf("Note: %s.", stored.DescribeMissing(m, formatTime)))
	}
	add(t.CompleteFromMs != 0, i18n.Textf("Some decisions from before %s were deleted.", formatTime(t.CompleteFromMs)))
	add(t.LeftOut > 0, i18n.Textf("Decisions that a busy or full node did not store: %s.", i18n.Number(t.LeftOut)))
	add(t.LacksIndex, i18n.Textf("Counting requires your own nodes, each with the journal turned on."))
	add(t.ReadFromMs != 0, i18n.Textf("There are too many decisions to read, so some payments checked before %s are left out.", formatTime(t.ReadFromMs)))
	add(t.Uncounted > 0, i18n.Textf("Merchants not ranked by rate, because counting their payments took too long: %s.", i18n.Number(t.Uncounted)))
	add(t.WithoutMerchant > 0, i18n.Textf("Payments left out because their checks name no merchant: %s.", i18n.Number(t.WithoutMerchant)))
	return texts
}
