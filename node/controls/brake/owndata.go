package brake

import (
	"encoding/binary"
	"io"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
)

const payersStream = "payers"

// register declares the known payers as a kind of own data. The table must be open.
func (p *payers) register(e *env.Env) {
	save := func() (owndata.Snapshot, error) {
		write := func(w io.Writer, _ uint64) error { return p.writeBackup(w, e.Now()) }
		stream := owndata.Stream{Name: payersStream, Write: write}
		return owndata.Snapshot{Count: owndata.Uncounted, Streams: []owndata.Stream{stream}}, nil
	}
	restore := func(from *owndata.Restored) (bool, error) {
		return true, p.restore(filepath.Join(from.Dir, payersStream), e.Now())
	}
	e.OwnData.Register(owndata.Kind{Name: "payers", Files: []string{"payers"}, Save: save, Restore: restore})
}

// writeBackup writes the tables in the format of their file.
func (p *payers) writeBackup(w io.Writer, now time.Time) error {
	p.mu.Lock()
	rulesHash, known, firstDay := p.rulesHash, p.known.Load(), p.firstDay.Load()
	p.mu.Unlock()
	if known.IsEmpty() && (firstDay == nil || firstDay.IsEmpty()) {
		return nil
	}
	header := binary.LittleEndian.AppendUint64(rulesHash[:], uint64(now.UnixMilli()/dayMillis))
	data, err := encodePayers(header, known, firstDay)
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}

// restore adds the payers of a backup, without those that the node would have forgotten since.
func (p *payers) restore(path string, now time.Time) error {
	saved := &payers{path: path}
	if err := saved.read(); err != nil {
		return err
	}
	firstDay := saved.firstDay.Load()
	isSameFirstDay := saved.rulesHash == p.rulesHash && p.firstDay.Load() != nil
	switch {
	case firstDay != nil && isSameFirstDay:
		p.firstDay.Load().Merge(firstDay)
	case p.firstDay.Load() == nil && p.known.Load().IsEmpty() && now.UnixMilli()/dayMillis <= saved.nextDayToClear+1:
		p.rulesHash = saved.rulesHash
		p.firstDay.Store(firstDay)
	default:
		saved.mergeFirstDay() // that day is over
	}
	saved.forget(now)
	p.known.Load().Merge(saved.known.Load())
	p.hasUnsaved.Store(true)
	return p.save(now)
}
