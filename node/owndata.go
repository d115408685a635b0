package node

import (
	"context"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/node/replica/backups"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// prepareOwnData records whether the data directory is new. It must be called with the directory locked,
// before an incarnation is written to it.
func prepareOwnData(cfg *config.Config, now time.Time) error {
	isPresent := func(path ...string) bool {
		_, err := os.Stat(filepath.Join(path...))
		return err == nil
	}
	hasState, err := dirHasData(cfg.Data)
	if err != nil {
		return err
	}
	hasAnchor := isPresent(cfg.Anchor, headFile) || isPresent(cfg.Anchor, losses.AnchorFile)
	return losses.Prepare(cfg.Data, losses.Evidence{
		IsNewDir:     !hasState && !isPresent(cfg.Data, incarnationFile),
		HasRunBefore: hasAnchor || cfg.Founding != "" && isPresent(cfg.Founding+".done"),
	}, now.UnixMilli())
}

// startOwnData merges a restored backup, and prepares the node's backups. All kinds must have registered.
func (n *Node) startOwnData() error {
	f := &n.features
	f.backups = backups.New(f.env, backups.Dependencies{
		Losses: f.losses, FreeBytes: n.env.Free, Head: n.Head, IsSoleVoter: n.hasOnlyVote,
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
		HasControls: func() bool { return f.hasOwnControls(n.checker.Load()) },
		OnControls:  f.ownControls.SetLoss,
	})
}

// hasOwnControls reports whether any own rule, list or exception is in force.
func (f *features) hasOwnControls(view *check.View) bool {
	now := f.env.Now().UnixMilli()
	if view.OwnRules().Program != nil || f.ownLists.CountBefore(math.MaxUint32) > 0 {
		return true
	}
	for _, exception := range view.Exceptions().All() {
		if exception.InForce(now) {
			return true
		}
	}
	return false
}

// An institution submits commands under a pseudonym, its reporter id. The shared state does not
// link reporter ids to institutions. A node still needs its own institution's id, for example to
// notice that the institution has left the network. If the "reporter" setting is missing, the node
// learns the id from the commands that its institution submits.

// learnedReporter holds the reporter id learned from a command.
type learnedReporter struct {
	mu              sync.Mutex
	id              risk.ID
	lastInspectedAt time.Time // when a command was last inspected
}

const (
	reporterFile          = "reporter"
	learnReporterInterval = 10 * time.Second
)

func (o *ownInstitution) loadReporter() {
	text, err := os.ReadFile(filepath.Join(o.cfg.Data, reporterFile))
	if err != nil {
		return // learnReporter will find the id in the next command
	}
	o.learned.id, _ = risk.ParseID(strings.TrimSpace(string(text)))
}

// learnReporter saves the author of an accepted command as the reporter id, provided that the
// caller belongs to this node's institution. It inspects at most one command per
// learnReporterInterval.
func (o *ownInstitution) learnReporter(ctx context.Context, req *apiv1.SubmitRequest, receipt *apiv1.Receipt) {
	caller, learned := callerOf(ctx), &o.learned
	if !o.reporter.IsZero() || receipt.Result != risk.Accepted.String() || caller.Role != identity.RoleMember || caller.Institution != o.creds.Identity.Institution {
		return
	}
	learned.mu.Lock()
	defer learned.mu.Unlock()
	if time.Since(learned.lastInspectedAt) < learnReporterInterval {
		return
	}
	learned.lastInspectedAt = time.Now()
	signed, err := risk.DecodeSigned(req.Signed)
	if err != nil {
		return
	}
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil || command.Author == learned.id {
		return
	}
	learned.id = command.Author
	if err := env.WriteFile(filepath.Join(o.cfg.Data, reporterFile), []byte(learned.id.String()+"\n")); err != nil {
		o.log.Warn("failed to save this institution's reporter id", "error", err)
	}
}

// reporterID returns the institution's reporter id, or zero if it is not known yet.
func (o *ownInstitution) reporterID() risk.ID {
	if !o.reporter.IsZero() {
		return o.reporter
	}
	o.learned.mu.Lock()
	defer o.learned.mu.Unlock()
	return o.learned.id
}

// loadDepartureStatus uses the learned reporter id to find out whether the institution has left the
// network.
func (o *ownInstitution) loadDepartureStatus(s *store.Store) error {
	id := o.reporterID()
	if id.IsZero() {
		return nil
	}
	institution, err := s.Institution(id)
	if err == nil {
		o.setLeft(institution)
	}
	return err
}
