package client

import (
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A sync sends nothing until the whole file has passed the size guard. Otherwise the new records of a
// rejected file would count as surviving listings in the next run, and the same file could pass.

// maxHeldCommands is how many commands wait in memory before a temporary file is used. Tests override it.
var maxHeldCommands = 128

// heldRecords are the records that wait for the size guard.
type heldRecords struct {
	commands []*pendingCommand
	overflow *importBuffer // the records after those of commands; may be nil
	count    int
}

// stageFormerTokens lets a staging destination recognize its earlier entries of a record's subjects.
func (run *importRun) stageFormerTokens(parts []casePart) {
	staging, isStaging := run.Standing.(StagingExporter)
	if !isStaging {
		return
	}
	for i := range parts {
		for _, former := range run.Keys.ring.ReplacedTokens(parts[i].subject) {
			staging.ReplaceToken(former, parts[i].token)
		}
	}
}

// mustHoldRecords reports whether the size guard has yet to decide if anything may be sent.
func (run *importRun) mustHoldRecords() bool {
	if !run.Sync || run.Standing == nil || run.To == nil || run.hasPassedSizeGuard {
		return false
	}
	_, isStaging := run.Standing.(StagingExporter)
	isForced := run.Anyway && run.Template.Item.Origin.Kind != risk.OriginOwn // see findShrinkage
	return !isStaging && !isForced
}

// hold keeps a command back. At the end of the file it runs the size guard, and submits all commands if
// the file passes.
func (run *importRun) hold(command *pendingCommand, isLast bool) error {
	if !isLast {
		return run.held.add(command)
	}
	if err := run.guardSize(); err != nil {
		return err
	}
	run.hasPassedSizeGuard = true
	if err := run.submitHeld(); err != nil {
		return err
	}
	return run.submit(command, true)
}

// guardSize returns a [ShrunkError] if the file looks truncated, or like another list.
func (run *importRun) guardSize() error {
	counts := run.result
	found, err := run.compareWithHistory(run.ctx)
	run.result = counts // liftRemoved compares and counts again
	if err != nil {
		return problem.InField("sync", err)
	}
	if shrunk := run.findShrinkage(&found); shrunk != nil {
		return shrunk
	}
	return nil
}

func (run *importRun) submitHeld() error {
	defer run.held.discard()
	if run.held.count == 0 {
		return nil
	}
	reportProgress := run.beginStage("send", run.held.count)
	return run.held.visit(func(command *pendingCommand) error {
		if err := run.submit(command, false); err != nil {
			return err
		}
		reportProgress(len(command.items))
		return run.ctx.Err()
	})
}

func (h *heldRecords) add(command *pendingCommand) error {
	h.count += len(command.items)
	if h.overflow == nil && len(h.commands) >= maxHeldCommands {
		h.overflow, _ = newImportBuffer() // without a temporary file, the records stay in memory
	}
	if h.overflow == nil {
		h.commands = append(h.commands, command)
		return nil
	}
	for start, end := 0, 0; start < len(command.items); start = end {
		end = reportEnd(command.items, start)
		if err := h.overflow.addRecord(command, start, end, true); err != nil {
			return temporaryFileError(err)
		}
	}
	return nil
}

// visit calls fn for each command, in the order of the file.
func (h *heldRecords) visit(fn func(*pendingCommand) error) error {
	for _, command := range h.commands {
		if err := fn(command); err != nil {
			return err
		}
	}
	if h.overflow == nil {
		return nil
	}
	if err := h.overflow.records.finish(); err != nil {
		return temporaryFileError(err)
	}
	return h.overflow.visitCommands(true, fn)
}

func (h *heldRecords) discard() {
	if h.overflow != nil {
		h.overflow.records.close()
	}
	*h = heldRecords{}
}

// StagingExporter is a destination that stages the reports, and discards them if the sync is held back. It
// can export its entries only after it has seen the reports.
type StagingExporter interface {
	StagesReports()
	// ReplaceToken says that a reported subject had another token before a merger, or under an older key.
	ReplaceToken(former, current risk.TokenLookup)
	// RecordAccountCard says that an account in the file has the number of this card.
	RecordAccountCard(account, card risk.Token)
}
