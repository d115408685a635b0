package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// pendingCommand is an import command that is being filled or sent. Its slices are parallel, with
// one element per item. done is closed when the network has answered.
type pendingCommand struct {
	items      []risk.Item
	bodies     []risk.Body
	sourceRows []Row
	keys       []listingKey
	bytes      int
	done       chan struct{}
}

// submitNext submits the current command and starts a new one. isLast marks the end of the file.
func (run *importRun) submitNext(isLast bool) error {
	if !isLast {
		run.startMarking()
	}
	command := run.next
	run.next = newPendingCommand()
	return run.submit(command, isLast)
}

// send sends a command in the background. It blocks while too many commands are in flight, or while
// a command in flight affects one of the same listings.
func (run *importRun) send(command *pendingCommand) {
	if len(command.items) == 0 {
		return
	}
	for _, key := range command.keys {
		run.waitForCommandAbout(key)
	}
	run.mu.Lock()
	for _, key := range command.keys {
		run.inFlight[key] = command
	}
	run.mu.Unlock()
	run.group.Go(func() error {
		receipt, err := sendItems(run.ctx, run.To, command.items, command.bodies)
		if isAddedToDraft(err) { // saved as a draft; later commands join the same draft
			run.mu.Lock()
			run.addedToDraftErr = err
			run.mu.Unlock()
			run.finishCommand(command)
			return nil
		}
		if err == nil {
			err = run.countOutcomes(command, receipt)
		}
		if err == nil && run.Own != nil { // the import also sets local overrides
			err = run.setOwnExceptions(command, receipt)
		}
		run.finishCommand(command)
		return err
	})
}

// waitForCommandAbout waits until no command about the same listing is in flight.
func (run *importRun) waitForCommandAbout(key listingKey) {
	run.mu.Lock()
	previous := run.inFlight[key]
	run.mu.Unlock()
	if previous == nil {
		return
	}
	select {
	case <-previous.done:
	case <-run.ctx.Done():
	}
}

func (run *importRun) finishCommand(command *pendingCommand) {
	run.mu.Lock()
	defer run.mu.Unlock()
	for _, key := range command.keys {
		if run.inFlight[key] == command {
			delete(run.inFlight, key)
		}
	}
	close(command.done)
}

func (run *importRun) countOutcomes(command *pendingCommand, receipt *apiv1.Receipt) error {
	if len(receipt.Outcomes) != len(command.items) {
		return problem.Errorf("import: the node returned %d outcomes for %d lines; run the import again", len(receipt.Outcomes), len(command.items))
	}
	lines, outcomes := command.outcomesByRecord(receipt.Outcomes)
	for i, outcome := range outcomes {
		if outcome.Status == risk.Refused.String() {
			if err := run.reject(lines[i], refusal(outcome.Refusal)); err != nil {
				return err
			}
		}
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	for _, outcome := range outcomes {
		if outcome.Suspended {
			run.result.Suspended++
		}
		if outcome.Status != risk.Created.String() && outcome.Status != risk.Refused.String() {
			if id, err := risk.ParseItemID(outcome.Listing); err == nil {
				run.result.recordExisting(id)
			}
		}
		switch outcome.Status {
		case risk.Created.String():
			run.result.Accepted++
		case risk.Unchanged.String():
			run.result.Unchanged++
		case risk.Revised.String(), risk.WasRenewed.String():
			run.result.Revised++
		case risk.Extended.String():
			run.result.Extended++
		}
	}
	run.result.includeLedgerIndex(receipt.Leaf)
	return nil
}

func (run *importRun) reject(row Row, reason error) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	run.result.Rejected++
	if run.Reject == nil {
		return nil
	}
	return run.Reject(newReject(&row, reason))
}

func newPendingCommand() *pendingCommand {
	return &pendingCommand{done: make(chan struct{}), items: make([]risk.Item, 0, risk.MaxItems), bodies: make([]risk.Body, 0, risk.MaxItems),
		sourceRows: make([]Row, 0, risk.MaxItems), keys: make([]listingKey, 0, risk.MaxItems)}
}

func (c *pendingCommand) add(row Row, key listingKey, item risk.Item, body risk.Body) {
	row.Cells = nil
	c.items, c.bodies = append(c.items, item), append(c.bodies, body)
	c.sourceRows, c.keys = append(c.sourceRows, row), append(c.keys, key)
	c.bytes += len(body.Data) + 24
}

// hasSpaceFor reports whether all parts of a record fit into the command. A record has one part
// per identifier.
func (c *pendingCommand) hasSpaceFor(parts []casePart) bool {
	size := c.bytes
	for i := range parts {
		size += len(parts[i].body.Data) + 24
	}
	return len(c.items)+len(parts) <= risk.MaxItems && size <= maxCommandBytes
}
