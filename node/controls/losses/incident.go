package losses

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/ownkinds"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// entryDone is the state of an inbox entry that a person has closed.
const entryDone = "done"

func (i *incident) entryID(node string) string { return fmt.Sprintf("data-%s-%d", node, i.AtMs) }

// pausesEscrows reports whether restored escrows may lack later steps. The incident may be nil.
func (i *incident) pausesEscrows() bool {
	return i != nil && i.BackupAtMs != 0 && !i.IsGivenBack
}

// PausesEscrows reports whether orders in escrow must have no to_do, because they may have been paid
// since the backup from which this node or a sibling has restored them.
func (k *Keeper) PausesEscrows() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.state
	mayCopyRestored := !k.isAssessed && s.LostAtMs != 0 && (s.IsUndecided || s.Incident != nil)
	isSiblingPaused := slices.ContainsFunc(s.Contacts, func(c contact) bool { return c.PausesEscrows })
	return s.Incident.pausesEscrows() || mayCopyRestored || isSiblingPaused
}

// describeLoss computes k.loss, and logs the alarm of a new incident.
//
// The loss also names kinds that may never have had a record. A node without its data cannot know which
// kinds it had, and a kind that is empty in a backup may have been filled since.
func (k *Keeper) describeLoss() {
	k.mu.Lock()
	i, isNew := k.state.Incident, k.loss == nil
	k.loss = nil
	if i != nil {
		k.loss = &apiv1.DataLoss{Node: k.Config.Name, PausesEscrows: i.pausesEscrows(), LacksControls: k.state.Controls.areLacking()}
		if !i.IsGivenBack && i.CopiedUntilMs > i.BackupAtMs {
			k.loss.CopiedUntilMs = i.CopiedUntilMs
		}
		for _, kind := range k.OwnData.Kinds() {
			isBack := kind.IsCopied() && (i.IsGivenBack || k.loss.CopiedUntilMs != 0)
			if i.concerns(kind) && !isBack {
				k.loss.Kinds = append(k.loss.Kinds, kind.Name)
			}
		}
		slices.Sort(k.loss.Kinds)
	}
	alarm := k.incidentAlarm()
	k.mu.Unlock()
	if isNew && alarm != nil {
		k.Log.Error("alarm", "error", alarm)
	}
}

// entryDelay is how long the entry waits for the node to catch up and to ask its siblings. That of a restore does
// not wait, because it keeps the hourly report from acting on old findings.
const entryDelay = 5 * time.Second

// updateEntry keeps the incident's inbox entry open, and closes the entries that it replaces.
func (k *Keeper) updateEntry() error {
	k.mu.Lock()
	i, loss := k.state.Incident, k.loss
	isEarly := !k.isAssessed && time.Since(k.openedAt) < entryDelay
	k.mu.Unlock()
	if i == nil || isEarly && i.BackupAtMs == 0 {
		return nil
	}
	var errs []error
	for _, id := range i.Replaces {
		errs = append(errs, k.closeEntry(id))
	}
	id := i.entryID(k.Config.Name)
	if old := k.deps.Inbox.Get(id); old != nil && (old.State == entryDone || proto.Equal(old.Loss, loss)) {
		return errors.Join(errs...)
	}
	return errors.Join(append(errs, k.deps.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		isNew := e.What == ""
		e.What, e.SinceMs, e.Loss = "data_lost", i.BackupAtMs, loss
		if i.BackupAtMs != 0 {
			e.What = "data_restored"
		}
		if i.IsFirstStart {
			e.Reason = ownkinds.ReasonFirstCopy
		}
		return isNew
	}))...)
}

func (k *Keeper) closeEntry(id string) error {
	if old := k.deps.Inbox.Get(id); old == nil || old.State == entryDone {
		return nil
	}
	return k.deps.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		e.State = entryDone
		return false
	})
}

// acceptAcknowledgement ends the incident if its entry is done.
func (k *Keeper) acceptAcknowledgement() {
	k.mu.Lock()
	i := k.state.Incident
	k.mu.Unlock()
	if i == nil {
		return
	}
	entry := k.deps.Inbox.Get(i.entryID(k.Config.Name))
	if entry.GetState() != entryDone {
		return
	}
	k.endLack(controlsIntact)
	k.update(func(s *state) { s.Incident, k.loss = nil, nil })
	k.lastMeet = time.Time{} // tell the siblings that the pause has ended
	k.Log.Info("an operator has acknowledged the loss of own data", "entry", entry.Id, "by", entry.By)
}

// Alarms returns the problems with the own data that need an operator.
func (k *Keeper) Alarms() (alarms []error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.incidentAlarm(); err != nil {
		alarms = append(alarms, err)
	}
	if len(k.waiting) > 0 {
		alarms = append(alarms, alarmkind.OwnDataLost.Errorf("the restore is not complete: older records of %s wait until all "+
			"other nodes of this institution have answered, because those may have removed them; "+
			"start these nodes, or have the hub remove them from the network", strings.Join(k.waiting, ", ")))
	}
	for _, kind := range slices.Sorted(maps.Keys(k.failures)) {
		alarms = append(alarms, mergeFailure(kind, k.failures[kind]))
	}
	return alarms
}

func mergeFailure(kind string, err error) error {
	return alarmkind.OwnDataLost.Errorf("the restore is not complete: %s: %w; remove the cause and restart the node", kind, err)
}

// incidentAlarm requires k.mu. It returns nil if there is no incident.
func (k *Keeper) incidentAlarm() error {
	i := k.state.Incident
	if i == nil {
		return nil
	}
	acknowledge := "`risknet inbox done " + i.entryID(k.Config.Name) + "`"
	if i.IsFirstStart {
		return alarmkind.ExceptionsOld.Errorf("the own exceptions may be old: this node is new, and is waiting for its first copy: %s. "+
			"To go on without a copy, run %s", k.explainWait(), acknowledge)
	}
	if i.BackupAtMs == 0 {
		return alarmkind.OwnDataLost.Errorf("this node has lost own data: it started without them at %s; read its inbox entry, "+
			"and restore a backup with `risknet node restore --own-only`, or accept the loss with %s",
			formatTime(i.AtMs), acknowledge)
	}
	escrows := ""
	if i.pausesEscrows() {
		escrows = ", and orders in escrow have no to_do"
	}
	return alarmkind.OwnDataLost.Errorf("this node has lost own data: it was restored from a backup of %s, so later changes may "+
		"be missing%s; read its inbox entry, and acknowledge the restore with %s",
		formatTime(i.BackupAtMs), escrows, acknowledge)
}

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
