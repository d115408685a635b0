package inbox

import (
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// permittedUseEvents returns an event if the hub has changed this institution's permitted uses of the
// shared data.
func (k *Keeper) permittedUseEvents(change *risk.SetPurposes, cause ledgerRange) []event {
	if change.Reporter != k.reporterID() {
		return nil
	}
	return []event{cause.newEvent("purposes", func(e *apiv1.InboxEntry) bool {
		ended := purposeNames(change.From &^ change.To)
		if e.State != StateDone { // the previous change is still unhandled
			ended = append(ended, e.EndedPurposes...)
		}
		e.What, e.Purposes = "purposes_changed", purposeNames(change.To)
		e.EndedPurposes = slices.DeleteFunc(ended, func(name string) bool { return slices.Contains(e.Purposes, name) })
		return true
	})}
}

func purposeNames(purposes risk.Purpose) []string {
	if purposes == 0 {
		return nil
	}
	return strings.Split(purposes.String(), "+")
}

// newKeyNoticePeriod is how long an auditor's key counts as new and gets an inbox entry. It must
// not exceed DoneRetention. Otherwise a closed entry would be deleted while the key still counts as
// new, and would then be created again.
const newKeyNoticePeriod = 30 * 24 * time.Hour

// auditorKeyEvents returns an event for each active auditor with a new encryption key. The
// institution encrypts complaints and daily payment totals for that key.
//
// The hub could forge such a key, because it admits auditors and can add signing keys for them. The
// entry therefore asks the institution to confirm the key with the auditor.
func (k *Keeper) auditorKeyEvents(view *check.View) (events []event, err error) {
	keys, err := k.state.SealingKeys() // the public encryption keys
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		id := "auditor-key-" + key.Reporter.String()
		if max(k.Now().UnixMilli(), view.Time)-key.Since >= newKeyNoticePeriod.Milliseconds() || key.Reporter == k.reporterID() || k.Get(id).GetSinceMs() >= key.Since {
			continue
		}
		owner, err := k.state.Institution(key.Reporter)
		if err != nil {
			return nil, err
		}
		if owner == nil || owner.Role != risk.RoleAuditor || owner.Stage != risk.StageLive {
			continue
		}
		// The ledger range is empty, because the event is not tied to a command.
		events = append(events, ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
			e.What, e.Reporter, e.SinceMs = "auditor_key_new", key.Reporter.String(), key.Since
			return true
		}))
	}
	return events, nil
}
