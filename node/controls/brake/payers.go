package brake

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

const (
	// maxPayers is the maximum number of payers that a node remembers. The table takes 4 MiB of
	// memory.
	maxPayers = 1 << 20
	// saveInterval is the time between periodic saves. A crash loses the payers learned since the
	// last save. The first save happens firstSaveDelay after startup. The node also saves when a
	// rule set becomes active, because the brake depends on the payers known at that moment.
	saveInterval   = 10 * time.Minute
	firstSaveDelay = time.Minute
	// forgetCycleDays is how many days it takes to clear the whole table of payers, at one part per
	// day. A payer must be forgotten within check.IdleMillis of their last payment. Two days are
	// subtracted from that limit. One covers the day that a new payer may wait in payers.firstDay,
	// and the other is a safety margin.
	forgetCycleDays = check.IdleMillis/dayMillis - 2
	dayMillis       = int64(24 * time.Hour / time.Millisecond)
)

// payers remembers everyone who has made an allowed payment at this node. The brake reverts a new
// rule if it stops too many of these known payers.
//
// Payers first seen on the first day of a rule set become known only when that day ends or the next
// set becomes active. Otherwise an attacker could invent payers to get a good rule reverted.
type payers struct {
	path string
	log  *slog.Logger

	known        atomic.Pointer[brake.Payers]
	firstDay     atomic.Pointer[brake.Payers] // non-nil only on a rule set's first day
	hasUnsaved   atomic.Bool                  // the file is out of date
	mustSaveSoon atomic.Bool                  // a rule set became active since the last save

	mu        sync.Mutex // never held during disk I/O
	rulesHash risk.Hash  // the rule set that firstDay belongs to

	// The following fields are owned by the saving goroutine.
	savedAt        time.Time
	nextDayToClear int64 // in days since 1970; each day, one part of the table is cleared
}

// subjectKey returns the table key of a payer or payee. It is derived from the subject's first
// token, the keyed hash of its full identifier. Any further tokens hash only part of the identifier
// or use a different key.
func subjectKey(s *check.Subject) uint64 {
	if len(s.Asked) == 0 { // Asked lists the subject's tokens
		return 0
	}
	return brake.TokenKey(s.Asked[0].Kind, &s.Asked[0].Token)
}

// prefetch starts loading the payer's part of the table into the CPU cache, to speed up p.add and
// p.has.
func (p *payers) prefetch(q *check.Query) {
	payer := q.PayerIndex()
	if payer < 0 {
		return
	}
	key := subjectKey(&q.Subjects[payer])
	p.known.Load().Prefetch(key)
	if firstDay := p.firstDay.Load(); firstDay != nil {
		firstDay.Prefetch(key)
	}
}

// add remembers the payer of a payment. It skips queries from other institutions, because their
// payers are not this institution's customers. Such queries have q.Foreign set.
func (p *payers) add(q *check.Query) {
	payer := q.PayerIndex()
	hasAmountOrID := q.Payment.Amount != 0 || q.Payment.TransactionID != ""
	if payer < 0 || q.Foreign != nil || !payment.IsCounted(q.Payment.Phase, q.Payment.Purpose, hasAmountOrID) {
		return
	}
	table := p.firstDay.Load()
	if table == nil {
		table = p.known.Load()
	}
	s := &q.Subjects[payer]
	for i := range s.Asked { // a subject has several tokens during key rotation
		if s.Asked[i].Kind == s.Kind {
			table.Add(brake.TokenKey(s.Kind, &s.Asked[i].Token))
		}
	}
	if !p.hasUnsaved.Load() {
		p.hasUnsaved.Store(true)
	}
}

func (p *payers) has(s *check.Subject) bool {
	known := p.known.Load()
	for i := range s.Asked {
		if s.Asked[i].Kind == s.Kind && known.Has(brake.TokenKey(s.Kind, &s.Asked[i].Token)) {
			return true
		}
	}
	return false
}

// startRuleSet is called when a rule set becomes active. Any payers still pending from the previous
// set's first day become known now.
func (p *payers) startRuleSet(hash risk.Hash, isFirstDay bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if hash != p.rulesHash {
		p.mergeFirstDay()
		p.rulesHash = hash
		p.mustSaveSoon.Store(true)
	}
	if isFirstDay && p.firstDay.Load() == nil {
		p.firstDay.Store(brake.NewPayers(p.known.Load().Slots()))
	}
}

// endDay is called after the rule set's first day has ended. That day's payers become known.
func (p *payers) endDay() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mergeFirstDay()
}

// mergeFirstDay adds the payers of the first day to the known payers. The caller holds p.mu.
func (p *payers) mergeFirstDay() {
	if firstDay := p.firstDay.Swap(nil); firstDay != nil {
		p.known.Load().Merge(firstDay)
		p.hasUnsaved.Store(true)
	}
}

// forget clears one part of the table for each day that has passed.
func (p *payers) forget(now time.Time) {
	today := now.UnixMilli() / dayMillis
	p.nextDayToClear = min(p.nextDayToClear, today) // the clock may have been ahead
	for p.nextDayToClear = max(p.nextDayToClear, today-forgetCycleDays); p.nextDayToClear < today; p.nextDayToClear++ {
		p.known.Load().ClearPart(int(p.nextDayToClear%forgetCycleDays), int(forgetCycleDays))
		p.hasUnsaved.Store(true)
	}
}

// open loads the payers from their file. If the file is missing or damaged, the table starts
// empty. A read error is returned, because the next save would replace a file that may be intact.
func (p *payers) open(e *env.Env) error {
	p.path, p.log, p.savedAt, p.nextDayToClear = filepath.Join(e.Config.Data, "payers"), e.Log, e.Now().Add(firstSaveDelay-saveInterval), e.Now().UnixMilli()/dayMillis
	p.known.Store(brake.NewPayers(maxPayers))
	err := p.read()
	if durable.IsReadError(err) {
		return fmt.Errorf("known payers: %w", durable.WithReadAdvice(err))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.log.Warn("the brake starts without known payers, because their file cannot be read", "file", p.path, "error", err)
	}
	return nil
}

// read decodes the file. It contains the rule set hash, nextDayToClear, the known payers, a flag
// byte and, if the flag is set, the first-day payers.
func (p *payers) read() error {
	file, err := os.Open(p.path)
	if err != nil {
		return err
	}
	defer file.Close()
	decoder, err := zstd.NewReader(file, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer decoder.Close()
	var header [len(risk.Hash{}) + 8]byte
	if _, err := io.ReadFull(decoder, header[:]); err != nil {
		return err
	}
	known, err := brake.ReadPayers(decoder)
	if err != nil {
		return err
	}
	var firstDayFlag [1]byte
	if _, err := io.ReadFull(decoder, firstDayFlag[:]); err != nil {
		return err
	}
	if firstDayFlag[0] != 0 {
		firstDay, err := brake.ReadPayers(decoder)
		if err != nil {
			return err
		}
		p.firstDay.Store(firstDay)
	}
	p.rulesHash, p.nextDayToClear = risk.Hash(header[:len(p.rulesHash)]), int64(binary.LittleEndian.Uint64(header[len(p.rulesHash):]))
	p.known.Store(known)
	return nil
}

func (p *payers) saveIfDue(now time.Time) {
	if !p.mustSaveSoon.Swap(false) && now.Sub(p.savedAt) < saveInterval {
		return
	}
	if err := p.save(now); err != nil {
		p.log.Warn("cannot save the known payers; a crash would lose those added since the last save", "file", p.path, "error", err)
	}
}

// save writes the file if anything has changed.
func (p *payers) save(now time.Time) error {
	p.savedAt = now
	if !p.hasUnsaved.Swap(false) {
		return nil
	}
	p.mu.Lock()
	rulesHash, known, firstDay := p.rulesHash, p.known.Load(), p.firstDay.Load()
	p.mu.Unlock()
	data, err := encodePayers(binary.LittleEndian.AppendUint64(rulesHash[:], uint64(p.nextDayToClear)), known, firstDay)
	if err == nil {
		err = env.WriteFile(p.path, data)
	}
	if err != nil {
		p.hasUnsaved.Store(true)
	}
	return err
}

// encodePayers returns the compressed file contents. See read for the format.
func encodePayers(header []byte, known, firstDay *brake.Payers) ([]byte, error) {
	var data bytes.Buffer
	compressed, err := zstd.NewWriter(&data, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	_, err = compressed.Write(header)
	write := func(table *brake.Payers) {
		if err == nil {
			_, err = table.WriteTo(compressed)
		}
	}
	write(known)
	if err == nil && firstDay == nil {
		_, err = compressed.Write([]byte{0})
	} else if err == nil {
		_, err = compressed.Write([]byte{1})
		write(firstDay)
	}
	err = errors.Join(err, compressed.Close())
	return data.Bytes(), err
}
