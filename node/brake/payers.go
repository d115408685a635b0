package brake

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/risknet/risknet/brake"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

const (
	// maxPayers is the maximum number of payers that a node remembers. They take 4 MiB of memory.
	maxPayers = 1 << 20
	// saveInterval is the time between two saves. A crash loses the payers that the node has
	// learned since the last save. A node that has just started saves after firstSaveDelay. Each
	// node also saves when a rule set becomes active. The brake counts only payers who were known at
	// that moment, so a crash must not lose them.
	saveInterval   = 10 * time.Minute
	firstSaveDelay = time.Minute
	// forgetDays is the number of parts of the table. Each day, the node clears the next part, so no
	// payer is remembered for longer. A payer's next payment adds him again. The number is less than
	// the retention time, because payers of a rule set's first day enter the table a day late.
	forgetDays = check.IdleMillis/dayMillis - 2
	dayMillis  = int64(24 * time.Hour / time.Millisecond)
)

// payers remembers everybody who has made an allowed payment at this node. The brake takes a new rule back if
// it stops too many of them. A payer who first pays on the first day of a rule set is known only when the day
// is over, or when the next set becomes active. Otherwise, invented payers could make the node take a good rule back.
type payers struct {
	path string
	log  *slog.Logger

	known        atomic.Pointer[brake.Payers]
	firstDay     atomic.Pointer[brake.Payers] // payers of the first day; nil on other days
	hasUnsaved   atomic.Bool                  // there are payers that the file lacks
	mustSaveSoon atomic.Bool                  // a rule set has become active since the last save

	mu        sync.Mutex // never held while somebody waits for the disk
	rulesHash risk.Hash  // the rule set of firstDay

	// Only the goroutine that saves uses these fields.
	savedAt time.Time
	day     int64 // payers were forgotten up to this day, in days since 1970
}

// subjectKey returns the number under which the table has a subject. It uses the subject's first token (the
// hash of its identifier). Further tokens are hashes of a part of the identifier, or were made with another key.
func subjectKey(s *check.Subject) uint64 {
	if len(s.Asked) == 0 {
		return 0
	}
	return brake.KeyOf(s.Asked[0].Kind, &s.Asked[0].Token)
}

// add remembers the payer of a payment.
func (p *payers) add(q *check.Query) {
	payer := q.PayerIndex()
	if payer < 0 || q.Foreign != nil || !isPayment(&q.Payment) {
		return
	}
	table := p.firstDay.Load()
	if table == nil {
		table = p.known.Load()
	}
	s := &q.Subjects[payer]
	for i := range s.Asked { // one for each token key in use
		if s.Asked[i].Kind == s.Kind {
			table.Add(brake.KeyOf(s.Kind, &s.Asked[i].Token))
		}
	}
	if !p.hasUnsaved.Load() {
		p.hasUnsaved.Store(true)
	}
}

// isPayment reports whether a check is about a payment that is about to be made. A look-up, or a check of a
// new customer, names somebody who perhaps never paid.
func isPayment(p *risk.Payment) bool {
	switch p.Phase {
	case risk.PhaseIn:
		return true
	case risk.PhasePost:
		return false
	}
	return (p.Amount != 0 || p.TransactionID != "") && p.Purpose&(risk.PurposeOnboarding|risk.PurposeInvestigation) == 0
}

// has reports whether a subject is a known payer.
func (p *payers) has(s *check.Subject) bool {
	known := p.known.Load()
	for i := range s.Asked {
		if s.Asked[i].Kind == s.Kind && known.Has(brake.KeyOf(s.Kind, &s.Asked[i].Token)) {
			return true
		}
	}
	return false
}

// startRuleSet is called when a rule set becomes active. If the first day of the previous set is
// not over yet, the payers of that day become known now.
func (p *payers) startRuleSet(hash risk.Hash, firstDay bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if hash != p.rulesHash {
		p.mergeFirstDay()
		p.rulesHash = hash
		p.mustSaveSoon.Store(true)
	}
	if firstDay && p.firstDay.Load() == nil {
		p.firstDay.Store(brake.NewPayers(p.known.Load().Places()))
	}
}

// endDay makes the payers of a rule set's first day known, when that day is over.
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

// forget removes one part of the known payers for each day that has passed. Payers who still pay
// are soon known again.
func (p *payers) forget(now time.Time) {
	today := now.UnixMilli() / dayMillis
	for p.day = max(p.day, today-forgetDays); p.day < today; p.day++ {
		p.known.Load().Forget(int(p.day%forgetDays), int(forgetDays))
		p.hasUnsaved.Store(true)
	}
}

// open reads the payers from their file. Without the file, the node learns its payers again.
func (p *payers) open(e *env.Env) {
	p.path, p.log, p.savedAt, p.day = filepath.Join(e.Config.Data, "payers"), e.Log, e.Now().Add(firstSaveDelay-saveInterval), e.Now().UnixMilli()/dayMillis
	p.known.Store(brake.NewPayers(maxPayers))
	if err := p.read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.log.Warn("the brake starts without known payers, because their file cannot be read", "file", p.path, "error", err)
	}
}

// read reads the hash of a rule set, the day, the known payers, and the payers of the set's first
// day if the file has them.
func (p *payers) read() error {
	file, err := os.Open(p.path)
	if err != nil {
		return err
	}
	defer file.Close()
	unpacked, err := zstd.NewReader(file, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer unpacked.Close()
	var header [len(risk.Hash{}) + 8]byte
	if _, err := io.ReadFull(unpacked, header[:]); err != nil {
		return err
	}
	known, err := brake.ReadPayers(unpacked)
	if err != nil {
		return err
	}
	var firstDayFlag [1]byte
	if _, err := io.ReadFull(unpacked, firstDayFlag[:]); err != nil {
		return err
	}
	if firstDayFlag[0] != 0 {
		firstDay, err := brake.ReadPayers(unpacked)
		if err != nil {
			return err
		}
		p.firstDay.Store(firstDay)
	}
	p.rulesHash, p.day = risk.Hash(header[:len(p.rulesHash)]), int64(binary.LittleEndian.Uint64(header[len(p.rulesHash):]))
	p.known.Store(known)
	return nil
}

func (p *payers) saveIfDue(now time.Time) {
	p.forget(now)
	if !p.mustSaveSoon.Swap(false) && now.Sub(p.savedAt) < saveInterval {
		return
	}
	if err := p.save(now); err != nil {
		p.log.Warn("cannot save the known payers; after a crash, the brake does not know the newest of them", "file", p.path, "error", err)
	}
}

// save writes the file if there are new payers.
func (p *payers) save(now time.Time) error {
	p.savedAt = now
	if !p.hasUnsaved.Swap(false) {
		return nil
	}
	p.mu.Lock()
	rulesHash, known, firstDay := p.rulesHash, p.known.Load(), p.firstDay.Load()
	p.mu.Unlock()
	data, err := encodePayers(binary.LittleEndian.AppendUint64(rulesHash[:], uint64(p.day)), known, firstDay)
	if err == nil {
		err = env.WriteFile(p.path, data)
	}
	if err != nil {
		p.hasUnsaved.Store(true)
	}
	return err
}

// encodePayers returns the content of the file.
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
