package node

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/node/internal/backups"
	"github.com/risknet/risknet/node/internal/losses"
	"github.com/risknet/risknet/risk"
)

// prepareOwnData records whether the data directory is new. It must be called with the directory locked,
// before an incarnation is written to it.
func prepareOwnData(cfg *Config, now time.Time) error {
	isPresent := func(path ...string) bool {
		_, err := os.Stat(filepath.Join(path...))
		return err == nil
	}
	hasState, err := dirHasData(cfg.Data)
	if err != nil {
		return err
	}
	return losses.Prepare(cfg.Data, losses.Evidence{
		IsNewDir:     !hasState && !isPresent(cfg.Data, incarnationFile),
		HasRunBefore: isPresent(cfg.Anchor, headFile) || cfg.Founding != "" && isPresent(cfg.Founding+".done"),
	}, now.UnixMilli())
}

// startOwnData merges a restored backup, and prepares the node's backups. All kinds must have registered.
func (n *Node) startOwnData() error {
	f := &n.features
	f.backups = backups.New(f.env, backups.Dependencies{
		Losses: f.losses, FreeBytes: n.env.Free,
		WriteState: func(ctx context.Context, w io.Writer) error {
			_, err := n.store.WriteArchive(ctx, w)
			return err
		},
	})
	servers := func() map[risk.ID]string {
		byNode := map[risk.ID]string{}
		for _, server := range n.replication.raft.Servers() {
			if node, _, err := parseServerID(server.ID); err == nil {
				byNode[node] = server.ID
			}
		}
		return byNode
	}
	self := n.recovery.self
	n.recovery.onEarlierServer = f.losses.RecordEarlierServer
	return f.losses.Start(losses.Dependencies{
		Inbox: f.inbox, Ready: n.ready, Servers: servers, OwnServer: self.raftServerID(),
	})
}
