package losses

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// knowledge is what the node knows when it merges a kind. See [owndata.Restored].
type knowledge struct {
	hasAllContacts, isConfirmed bool
	// isAnnounced is true once the siblings that can be reached know that escrows are paused.
	isAnnounced bool
}

// escrowsKind is the kind whose records make a settlement system move money.
const escrowsKind = "escrows"

// openStaged reads the unpacked backups, and begins an incident for a new one.
func (k *Keeper) openStaged() (err error) {
	if k.staged, err = listStaged(k.Config.Data); err != nil {
		return err
	}
	for _, b := range k.staged {
		if b.Institution != k.Institution() || b.Network != k.Config.Network {
			return fmt.Errorf("%s has the own data of %s, not of this node; delete this directory", b.dir, b.Institution)
		}
		marker := filepath.Join(b.dir, startedMarker)
		if exists(marker) {
			continue
		}
		k.state.beginRestore(b, k.Config.Name, k.Now().UnixMilli())
		if err := k.save(); err != nil {
			return err
		}
		// If we crash here, the next start begins the incident again.
		if err := durable.ReplaceFile(marker, nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *state) beginRestore(b *staged, node string, nowMs int64) {
	next := &incident{AtMs: nowMs, BackupAtMs: b.MadeAtMs, IsIntact: s.LostAtMs == 0}
	if old := s.Incident; old != nil {
		// A later backup may lack what an earlier one has, so only the earliest time covers all payouts.
		next.BackupAtMs = min(next.BackupAtMs, cmp.Or(old.BackupAtMs, next.BackupAtMs))
		next.Kinds, next.IsIntact = old.Kinds, old.IsIntact
		next.CopiedUntilMs, next.IsGivenBack = old.CopiedUntilMs, old.IsGivenBack
	}
	s.beginIncident(next, node)
	if b.LostAtMs == 0 || b.LostAtMs != s.LostAtMs { // a backup made after the loss does not repair it
		s.LostAtMs = 0
	}
}

func (k *Keeper) restoreAtRegistration(kind *owndata.Kind) {
	if kind.IsCopied() && !kind.IsRestoredClosed {
		return
	}
	for _, b := range k.staged {
		k.restoreKind(b, kind, knowledge{})
	}
}

// restoreCopiedKinds merges the copied kinds, and removes the backups that are merged completely.
func (k *Keeper) restoreCopiedKinds(known knowledge) {
	var waiting []string
	k.staged = slices.DeleteFunc(k.staged, func(b *staged) bool {
		isComplete := true
		for _, kind := range k.OwnData.Kinds() {
			if kind.IsCopied() && !kind.IsRestoredClosed && (kind.Name != escrowsKind || known.isAnnounced) {
				k.restoreKind(b, kind, known)
			}
			isComplete = isComplete && !b.has(kind.Name)
			if b.has(kind.Name) && kind.IsCopied() && known.isAnnounced && !known.hasAllContacts {
				waiting = append(waiting, kind.Name)
			}
		}
		return isComplete && k.finish(b) == nil
	})
	k.update(func(*state) { k.waiting = waiting })
	k.refillFromBackup()
}

// finish removes a merged backup. That includes the kinds that this node's settings turn off.
func (k *Keeper) finish(b *staged) error {
	k.update(func(s *state) {
		if b.Generation != s.Generation {
			s.addContact(contact{Node: b.Node, Generation: b.Generation, AtMs: b.MadeAtMs})
		}
	})
	if err := k.save(); err != nil {
		return err
	}
	for _, kind := range b.Kinds {
		if b.has(kind.Name) {
			k.Log.Warn("a kind of the backup was not restored, because this node does not keep it", "kind", kind.Name)
		}
	}
	k.Log.Info("the own data of a backup are merged", "made_at", formatTime(b.MadeAtMs))
	return removeStaged(b.dir)
}

// restoreKind makes one attempt for each state of knowledge. A failure is an alarm until the next start.
func (k *Keeper) restoreKind(b *staged, kind *owndata.Kind, known knowledge) {
	if last, hasTried := b.tried[kind.Name]; hasTried && last == known || !b.has(kind.Name) {
		return
	}
	b.tried[kind.Name] = known
	isComplete, err := kind.Restore(&owndata.Restored{
		Dir: b.kindDir(kind.Name), Node: b.Node, MadeAtMs: b.MadeAtMs, KnownUntilMs: k.knownUntil(b.Generation),
		HasAllContacts: known.hasAllContacts, IsConfirmed: known.isConfirmed,
	})
	if err == nil && isComplete {
		// If we crash here, the next start merges the kind again.
		err = os.RemoveAll(b.kindDir(kind.Name))
	}
	k.update(func(*state) {
		delete(k.failures, kind.Name)
		if err != nil {
			k.failures[kind.Name] = err
		}
	})
	if err != nil {
		k.Log.Error("alarm", "error", mergeFailure(kind.Name, err))
	}
}

// knownUntil returns the time until which this node or a sibling has received a generation's changes.
func (k *Keeper) knownUntil(generation string) (untilMs int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if generation == k.state.Generation {
		return math.MaxInt64
	}
	contacts := k.state.contactMessages()
	for _, s := range k.siblings {
		if s.answer.Generation == generation {
			return math.MaxInt64
		}
		contacts = append(contacts, s.answer.Contacts...)
	}
	for _, c := range contacts {
		if c.Generation == generation {
			untilMs = max(untilMs, c.AtMs)
		}
	}
	return untilMs
}

// assess finds out what the siblings give back, and merges what has waited for that. The node must be ready.
func (k *Keeper) assess(ctx context.Context) error {
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	k.refillFromSiblings(ctx, siblings)
	if err := k.save(); err != nil {
		return err
	}
	k.reportControls() // the other kinds can take long
	wait := meetInterval
	if k.PausesEscrows() || !k.hasMet(siblings) {
		wait = roundInterval
	}
	if time.Since(k.lastMeet) >= wait {
		k.MeetSiblings(ctx)
		k.lastMeet = time.Now()
	}
	for _, node := range siblings {
		k.fetchFrom(ctx, node)
	}
	known := knowledge{isAnnounced: true, hasAllContacts: k.hasMet(siblings)}
	k.update(func(s *state) { known.isConfirmed = s.Incident == nil || s.Incident.IsGivenBack })
	k.restoreCopiedKinds(known)
	k.update(func(s *state) {
		k.isAssessed = true
		// A sibling that has left the network cannot end its pause.
		for i, c := range s.Contacts {
			isSibling := slices.ContainsFunc(siblings, func(n *risk.NodeRecord) bool { return n.Name == c.Node })
			isLatest := !slices.ContainsFunc(s.Contacts[:i], func(newer contact) bool { return newer.Node == c.Node })
			s.Contacts[i].PausesEscrows = c.PausesEscrows && isSibling && isLatest
		}
	})
	return nil
}

func (k *Keeper) hasMet(siblings []*risk.NodeRecord) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !slices.ContainsFunc(siblings, func(node *risk.NodeRecord) bool { return k.siblings[node.Node] == nil })
}

// copyTimeout bounds the fetching of all copied kinds from one sibling.
const copyTimeout = time.Minute

// fetchFrom fetches the copied kinds from a sibling during an incident, and records what it gave back.
func (k *Keeper) fetchFrom(ctx context.Context, node *risk.NodeRecord) {
	k.mu.Lock()
	from := k.siblings[node.Node]
	isDue := k.state.Incident != nil && !k.state.Incident.IsFirstStart && from != nil && !from.hasCopied
	isDue = isDue && !from.answer.GetLacksControls() // it cannot give everything back
	k.mu.Unlock()
	if !isDue {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	for _, step := range k.OwnData.CopySteps() {
		if err := step.Run(ctx, node); err != nil {
			k.Log.Debug("cannot fetch lost data from a sibling yet", "node", node.Name, "error", err)
			return
		}
	}
	k.update(func(s *state) {
		from.hasCopied = true
		i, last := s.Incident, earlierContact(from.answer.GetContacts(), k.Config.Name, s.Generation)
		i.CopiedUntilMs = max(i.CopiedUntilMs, last.GetAtMs())
		i.IsGivenBack = i.IsGivenBack || i.IsIntact || last.GetHasRunSince()
	})
	k.lastMeet = time.Time{} // tell the siblings if the pause has ended
}
