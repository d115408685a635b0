package lookback

import (
	"io"

	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/store"
)

// register declares the journal in dir as a kind of own data, before it is opened.
func (k *Keeper) register(dir string, options store.JournalOptions) {
	restore := func(from *owndata.Restored) (bool, error) {
		return true, store.RestoreJournal(from.Dir, dir, options, k.Now().UnixMilli(), k.DeletionTime())
	}
	files := []string{"journal", "journal.*"}
	k.OwnData.Register(owndata.Kind{Name: "alerts", Files: files, Save: k.snapshot, Restore: restore})
}

// snapshot counts the alerts. Its streams also have the notes, from which later alerts are made.
func (k *Keeper) snapshot() (owndata.Snapshot, error) {
	chunks, err := k.journal.Chunks()
	snapshot := owndata.Snapshot{Count: int64(k.journal.Stats().Alerts)}
	for _, chunk := range chunks {
		snapshot.Streams = append(snapshot.Streams, owndata.Stream{
			Name: chunk.Name, End: chunk.Version,
			Mark:  func(uint64) (string, error) { return chunk.Identity, nil },
			Write: func(w io.Writer, from uint64) error { return chunk.WriteSince(w, from) },
		})
	}
	return snapshot, err
}
