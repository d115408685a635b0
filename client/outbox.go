package client

import (
	"bufio"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Outbox is a file in which an [Author] records every command before sending it. The author later
// adds the result and the leader's promise, which is a signed statement that the command will be
// added to the ledger. With this file, the institution's auditor can verify that the promises were
// kept, and that nobody else signs commands in the institution's name. The file identifies commands
// only by id, so it contains no raw identifiers or command contents.
//
// The file has one JSON object per line. Several processes may append to it.
type Outbox struct {
	mu   sync.Mutex
	file *os.File
}

// OutboxLine is a line of the outbox. It records either a command that is about to be sent, or the
// answer to a command.
type OutboxLine struct {
	Command string `json:"command"`
	// Promise is the leader's promise, in the signed-note format.
	Promise string `json:"promise,omitempty"`
	// Leaf is the command's position in the ledger, as the node reported it.
	Leaf   *uint64 `json:"leaf,omitempty"`
	Result string  `json:"result,omitempty"`
}

// OpenOutbox opens the file at path, and creates it if necessary.
func OpenOutbox(path string) (*Outbox, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err == nil {
		if err = terminateLastLine(file); err != nil {
			_ = file.Close() // nothing was written
		}
	}
	if err != nil {
		return nil, problem.Errorf("outbox: %w; specify a writable file", err)
	}
	return &Outbox{file: file}, nil
}

// terminateLastLine appends a newline if a crash has left the last line incomplete, so that the
// next record starts on its own line.
func terminateLastLine(file *os.File) error {
	last := []byte{'\n'}
	end, err := file.Seek(0, io.SeekEnd)
	if err == nil && end > 0 {
		_, err = file.ReadAt(last, end-1)
	}
	if err == nil && last[0] != '\n' {
		_, err = file.Write([]byte{'\n'})
	}
	return err
}

// Close closes the file.
func (o *Outbox) Close() error { return o.file.Close() }

// OutboxOf returns the content of an outbox file that records the given commands. It is for
// commands that were sent without an outbox, such as the commands that create a network.
func OutboxOf(commands []*risk.Signed) ([]byte, error) {
	var text []byte
	for _, signed := range commands {
		line, err := json.Marshal(OutboxLine{Command: signed.ID().String()})
		if err != nil {
			return nil, err
		}
		text = append(append(text, line...), '\n')
	}
	return text, nil
}

// recordSending records a command before it is sent. If the program crashes between recording and
// sending, the outbox has a command that no node has seen. That does no harm.
func (o *Outbox) recordSending(signed *risk.Signed) error {
	if o == nil {
		return nil
	}
	if err := o.write(OutboxLine{Command: signed.ID().String()}); err != nil {
		return err
	}
	// If a sent command is missing from the outbox, an audit reports it as signed with a stolen key.
	if err := o.file.Sync(); err != nil {
		return problem.Errorf("outbox: %w; the command was not sent, because it could not be recorded", err)
	}
	return nil
}

// recordAnswer records the answer to a command.
func (o *Outbox) recordAnswer(signed *risk.Signed, receipt *apiv1.Receipt, failure error) error {
	if o == nil {
		return nil
	}
	line := OutboxLine{Command: signed.ID().String()}
	if receipt != nil {
		line.Promise, line.Result = string(receipt.Promise), receipt.Result
		if receipt.Recorded {
			line.Leaf = &receipt.Leaf
		}
	}
	for _, detail := range status.Convert(failure).Details() {
		if promised, ok := detail.(*apiv1.Promised); ok {
			line.Promise = string(promised.Promise)
		}
	}
	if line.Promise == "" && line.Result == "" {
		return nil
	}
	return o.write(line)
}

// write appends a line with a single Write call, so that lines of several processes do not
// interleave.
func (o *Outbox) write(line OutboxLine) error {
	text, err := json.Marshal(line)
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, err := o.file.Write(append(text, '\n')); err != nil {
		return problem.Errorf("outbox: %w; sending has stopped, because the outbox cannot be written", err)
	}
	return nil
}

// maxOutboxLine is the maximum length of a line in bytes. It leaves ample room for a promise.
const maxOutboxLine = 16 << 10

// Sent holds the outbox's records for one command.
type Sent struct {
	Promises []string
	Leaf     *uint64 // position in the ledger, or nil if unknown
}

// ReadOutbox returns the records of an outbox, keyed by command id. It skips lines that a crash or
// a full disk has left incomplete. This is safe, because a command is sent only after its line is
// complete. If all lines are skipped, ReadOutbox returns an error.
func ReadOutbox(in io.Reader) (map[risk.Hash]*Sent, error) {
	sent, skipped := map[risk.Hash]*Sent{}, 0
	lines := bufio.NewReaderSize(in, 64<<10)
	for n := 1; ; n++ {
		text, err := lines.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			if skipped > 0 && len(sent) == 0 {
				return nil, problem.Errorf("outbox: none of the file's %d lines is an outbox record; specify the file where this institution's programs record the commands they send", skipped)
			}
			return sent, nil
		}
		if errors.Is(err, bufio.ErrBufferFull) || len(text) > maxOutboxLine {
			return nil, problem.Errorf("outbox: line %d has more than %d bytes, which is too long for an outbox record; specify the file where this institution's programs record the commands they send", n, maxOutboxLine)
		}
		if err != nil {
			return nil, fmt.Errorf("outbox: %w", err)
		}
		var line OutboxLine
		if err := json.Unmarshal(text, &line); err != nil {
			skipped++
			continue
		}
		id, err := hex.DecodeString(line.Command)
		if err != nil || len(id) != len(risk.Hash{}) {
			return nil, problem.Errorf("outbox: line %d: command: %q is not a valid id", n, line.Command)
		}
		record := sent[risk.Hash(id)]
		if record == nil {
			record = &Sent{}
			sent[risk.Hash(id)] = record
		}
		record.addLine(&line)
	}
}

func (s *Sent) addLine(line *OutboxLine) {
	if line.Promise != "" {
		s.Promises = append(s.Promises, line.Promise)
	}
	if line.Leaf != nil {
		s.Leaf = line.Leaf
	}
}

// pendingCommand is an import command that is being filled or sent. Its slices are parallel, with
// one element per item. done is closed when the network has answered.
type pendingCommand struct {
	items      []risk.Item
	bodies     []risk.Body
	sourceRows []Row
	keys       []listingKey
	bytes      int
	done       chan struct{}

	expirySources []expirySource // set for the first item of each record
}

// submitNext submits the current command and starts a new one. isLast marks the end of the file.
func (run *importRun) submitNext(isLast bool) error {
	if !isLast || run.mayMoveAcrossOrigins() || run.replacesUnnamedCases() {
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
	if run.preview != nil {
		run.group.Go(func() error { return run.predictOutcomes(command) })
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
		if IsAddedToDraft(err) { // saved as a draft; later commands join the same draft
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
		return problem.Errorf("import: the node returned %d outcomes for %d lines; run the import again",
			len(receipt.Outcomes), len(command.items))
	}
	starts, outcomes := command.outcomesByRecord(receipt.Outcomes)
	for i, outcome := range outcomes {
		if outcome.Status == risk.Refused.String() {
			if err := run.reject(command.sourceRows[starts[i]], refusal(outcome.Refusal)); err != nil {
				return err
			}
		}
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	for i, outcome := range outcomes {
		run.countChange(command, starts[i], outcome.Status)
		if outcome.Suspended {
			run.result.Suspended++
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
	return run.notifyReject(row, reason)
}

// rejectAccepted rejects a record that has passed acceptRecord, which counts it in a dry run.
func (run *importRun) rejectAccepted(row Row, reason error) error {
	if run.To != nil {
		return run.reject(row, reason)
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	run.changes.Rejected++
	return run.notifyReject(row, reason)
}

// notifyReject passes a rejected record to [Importer.Reject]. The caller holds run.mu.
func (run *importRun) notifyReject(row Row, reason error) error {
	if run.Reject == nil {
		return nil
	}
	return run.Reject(newReject(&row, run.explainOmittedReference(row, reason)))
}

func newPendingCommand() *pendingCommand {
	return &pendingCommand{
		done:       make(chan struct{}),
		items:      make([]risk.Item, 0, risk.MaxItems),
		bodies:     make([]risk.Body, 0, risk.MaxItems),
		sourceRows: make([]Row, 0, risk.MaxItems),
		keys:       make([]listingKey, 0, risk.MaxItems),

		expirySources: make([]expirySource, 0, risk.MaxItems),
	}
}

func (c *pendingCommand) add(row Row, parts []casePart) {
	row.Cells = nil
	for i := range parts {
		c.items = append(c.items, parts[i].item)
		c.bodies = append(c.bodies, parts[i].body)
		c.sourceRows = append(c.sourceRows, row)
		c.keys = append(c.keys, parts[i].key)
		c.expirySources = append(c.expirySources, parts[i].expirySource)
		c.bytes += len(parts[i].body.Data) + 24
	}
}

// parts returns a copy of the items from start to end.
func (c *pendingCommand) parts(start, end int) (parts []casePart) {
	for i := start; i < end; i++ {
		parts = append(parts, casePart{key: c.keys[i], item: c.items[i], body: c.bodies[i], expirySource: c.expirySources[i]})
	}
	return parts
}

func (c *pendingCommand) countRecords() (n int) {
	for start := 0; start < len(c.items); start = reportEnd(c.items, start) {
		n++
	}
	return n
}

// remove removes the items from start to end.
func (c *pendingCommand) remove(start, end int) {
	c.items = slices.Delete(c.items, start, end)
	c.bodies = slices.Delete(c.bodies, start, end)
	c.sourceRows = slices.Delete(c.sourceRows, start, end)
	c.keys = slices.Delete(c.keys, start, end)
	c.expirySources = slices.Delete(c.expirySources, start, end)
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
