package inbox

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
)

// registerPosition puts the read positions into backups. Without them, a restored inbox would count
// the payments of its alerts a second time, and would miss older commands of the ledger.
func (b *Box) registerPosition(registry *owndata.Registry) {
	save := func() (owndata.Snapshot, error) {
		position := &apiv1.InboxRecord{}
		position.Size, position.Alert = b.ReadPosition()
		stream := owndata.Messages("position", func(add func(owndata.Message) error) error { return add(position) })
		return owndata.Snapshot{Count: owndata.Uncounted, Streams: []owndata.Stream{stream}}, nil
	}
	restore := func(from *owndata.Restored) (bool, error) {
		return true, from.ReadMessages(func(data []byte) error {
			position := &apiv1.InboxRecord{}
			if err := position.UnmarshalVT(data); err != nil {
				return err
			}
			return b.SaveReadPosition(position.Size, position.Alert)
		})
	}
	registry.Register(owndata.Kind{
		Name: "inbox-position", Files: []string{"inbox"}, IsAuxiliary: true, Save: save, Restore: restore,
	})
}

func (b *Box) countEntries() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.entries)
}

func (k *Keeper) countWatchedTokens() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.watched)
}
