package node

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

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
	if !o.reporter.IsZero() || receipt.Result != risk.Accepted.String() || caller.Role != RoleMember || caller.Institution != o.creds.Identity.Institution {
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
		o.log.Warn("failed to save this institution's reporting id", "error", err)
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
