package inbox

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/store"
)

// maxImportLeaves is the maximum number of leaves in Keeper.imports. A leaf is one command in the ledger.
const maxImportLeaves = 100_000

// knownImport is an import found in the ledger. An import is a burst of commands with which one
// institution creates or revises listings.
type knownImport struct {
	importrun.Import
	nextLeaf   uint64 // the next leaf that may belong to the import
	isComplete bool   // no later command belongs to the import
	// hasImportEnded scans the import backward, and saves its position in firstInactiveLeaf. From
	// that leaf on, none of the import's listings is in force.
	//
	// The hub can resume suspended listings at any time. So the position is valid for only one
	// inbox update, while cachedInUpdate equals Keeper.updateCount.
	firstInactiveLeaf uint64
	cachedInUpdate    int
	// subjects holds the institution's customers that are listed by this import and no other. It is
	// nil until addSubjects is first called.
	subjects map[store.Key]bool
}

// readSummary returns the listing changes made by the command at index. It returns nil if this node
// lacks that leaf.
func (k *Keeper) readSummary(index uint64) (*importrun.CommandSummary, error) {
	leaf, command, err := importrun.Read(k.state, index)
	if err != nil || leaf == nil {
		return nil, err
	}
	return importrun.SummarizeCommand(index, leaf, command), nil
}

// findImport returns the import that contains the leaf at index. A leaf that is missing or reports
// no listings counts as a separate import.
func (k *Keeper) findImport(index uint64) (*knownImport, error) {
	if imp := k.imports[index]; imp != nil {
		return imp, k.extendImport(imp)
	}
	summary, err := k.readSummary(index)
	if err != nil {
		return nil, err
	}
	if summary == nil || len(summary.ReportedListings) == 0 {
		k.imports[index] = &knownImport{Import: importrun.Import{From: index, To: index + 1}, isComplete: true}
		return k.imports[index], nil
	}
	imp := &knownImport{Import: importrun.NewImport(index, summary)}
	for earlier := index; earlier > 0; {
		earlier--
		earlierSummary, err := k.readSummary(earlier)
		if err != nil {
			return nil, err
		}
		if earlierSummary == nil || imp.At-earlierSummary.At > importrun.MaxPause {
			break
		}
		if earlierSummary.Author != imp.Reporter || len(earlierSummary.ReportedListings) == 0 {
			continue
		}
		if earlierImport := k.imports[earlier]; earlierImport != nil {
			if err := k.extendImport(earlierImport); err != nil || k.imports[index] == earlierImport {
				return earlierImport, err
			}
			break
		}
		imp.Import = importrun.NewImport(earlier, earlierSummary)
	}
	imp.nextLeaf = imp.To
	k.imports[imp.From] = imp
	return imp, k.extendImport(imp)
}

// extendImport reads the leaves appended since the last call and adds the commands that continue
// the import.
func (k *Keeper) extendImport(imp *knownImport) error {
	for size := k.checker.Load().Head.Size; !imp.isComplete && imp.nextLeaf < size; imp.nextLeaf++ {
		summary, err := k.readSummary(imp.nextLeaf)
		if err != nil {
			return err
		}
		// An import can end with commands that lift (remove) listings. These may follow after a
		// longer pause than other commands.
		if summary == nil || summary.At-imp.End > importrun.MaxPauseBeforeRemovals {
			imp.isComplete = true
			return nil
		}
		if summary.Author != imp.Reporter {
			continue
		}
		if imp.Add(imp.nextLeaf, summary) {
			imp.cachedInUpdate = 0
			k.imports[imp.nextLeaf] = imp
		} else if len(summary.ReportedListings) > 0 { // this command begins another import
			imp.isComplete = true
			return nil
		}
	}
	return nil
}

// hasImportEnded reports whether all of an import's listings are inactive. Suspended listings count
// as inactive.
func (k *Keeper) hasImportEnded(view *check.View, imp *knownImport) (bool, error) {
	if imp.cachedInUpdate != k.updateCount {
		imp.firstInactiveLeaf, imp.cachedInUpdate = imp.To, k.updateCount
	}
	now, reader := max(k.Now().UnixMilli(), view.Time), k.state.Reader()
	for ; imp.firstInactiveLeaf > imp.From; imp.firstInactiveLeaf-- {
		summary, err := k.readSummary(imp.firstInactiveLeaf - 1)
		if err != nil {
			return false, err
		}
		if summary == nil || summary.Author != imp.Reporter {
			continue
		}
		for _, id := range summary.ReportedListings {
			detail, err := reader.ByID(view.Version, id)
			if err != nil || detail != nil && detail.Listing.ActiveAt(now) {
				return false, err
			}
		}
	}
	return true, nil
}

// expireImportCache runs at the start of each update of the inbox. It invalidates the results of
// hasImportEnded, and clears the import cache if it is too large.
func (k *Keeper) expireImportCache() {
	k.updateCount++
	if len(k.imports) > maxImportLeaves {
		clear(k.imports)
	}
}
