package client

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/risknet/risknet/risk"
)

// An import of several commands marks each of them, and then its end; see [risk.EndImport]. The network
// can then tell an interrupted run from a completed import, so that one undo covers all runs.

const importMarksProtocol = 9

// startMarking is called before the first command, as soon as the import may need more than one. Runs
// with the same origin, kind, list and code import the same list, as for [Importer.Sync].
func (run *importRun) startMarking() {
	if !run.marksLedger {
		return
	}
	item := &run.Template.Item
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %x %d %d %d", item.Origin.Kind, item.Origin.Ref[:], run.Template.Kind, item.List, item.Code))
	run.mu.Lock()
	defer run.mu.Unlock()
	run.importID = risk.ID(sum[:])
}

// withMark returns the parameters to send in place of params.
func (run *importRun) withMark(params risk.Params) risk.Params {
	if params.Kind() != risk.KindListings {
		return params
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	return &risk.Listings{Import: run.importID}
}

// markEnd marks the end of the import, and extends its range to the interrupted runs before it.
func (run *importRun) markEnd(ctx context.Context) error {
	if run.importID.IsZero() {
		return nil
	}
	receipt, err := run.To.Do(ctx, &risk.EndImport{Import: run.importID}, nil, nil)
	if err != nil || len(receipt.Outcomes) != 1 || receipt.Outcomes[0].Status != risk.Noted.String() {
		return err
	}
	firstChange, err := risk.ParseItemID(receipt.Outcomes[0].Listing)
	if err != nil {
		return err
	}
	run.result.includeLedgerIndex(firstChange.Leaf)
	run.result.CanUndo = true
	return nil
}
