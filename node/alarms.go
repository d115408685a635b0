package node

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/node/renewal"
	"github.com/risknet/risknet/risk"
)

// alarms returns this node's problems that require an operator. Each message says what to do.
func (n *Node) alarms() (messages []string) {
	for _, problem := range []error{
		n.disk.readOnlyReason(),
		renewal.ExpiryWarning(n.creds, n.now()),
		loadError(&n.creds.ReloadError),
		loadError(&n.creds.RefusalError),
		n.features.exceptions.KeyRotationAlarm(), // a new hashing key disabled some local overrides
		n.rules.brake.Alarm(),                    // a new rule stopped too many legitimate payments and was reverted
		n.features.backups.Alarm(),
		loadError(&n.rules.memory.tooSmallAlarm),
		loadError(&n.replication.clocks.skewAlarm),
		n.institution.membershipError(),
		loadError(&n.recovery.cloneAlarm),
		loadError(&n.recovery.aheadOfNetworkAlarm),
		loadError(&n.recovery.otherLeader), // peers follow a different leader
	} {
		if problem != nil {
			messages = append(messages, problem.Error())
		}
	}
	if problem := loadError(&n.recovery.founding.waitReason); problem != nil && n.Head().Size == 0 {
		messages = append(messages, problem.Error())
	}
	return slices.Concat(messages, n.features.losses.Alarms(), n.rules.off.alarms(), n.replication.alarms())
}

// loadError returns the stored error, or nil if none is stored.
func loadError(stored *atomic.Pointer[error]) error {
	if err := stored.Load(); err != nil {
		return *err
	}
	return nil
}

// allAlarms returns the alarms for monitoring: those from n.alarms, plus problems that are also shown
// elsewhere, such as why the node is not ready. Only the hub (the network's operator) can resolve
// network-wide alarms, so only its nodes include them.
func (n *Node) allAlarms() []string {
	messages := n.alarms()
	if problem := loadError(&n.recovery.founding.waitReason); problem != nil && n.Head().Size == 0 {
		messages = append(messages, noNetworkPrefix+problem.Error())
	}
	errs := []error{loadError(&n.checkpoints.diverged), n.features.exceptions.OutdatedAlarm(), loadError(&n.recovery.wrongAddress), n.keys.Err()}
	if record := n.access.ownRecord(); record != nil {
		errs = append(errs, n.creds.CheckHosts(hostsOf(record)))
	}
	if n.cfg.Reporter == "" {
		errs = append(errs, errNoReporter)
	}
	for _, problem := range errs {
		if problem != nil {
			messages = append(messages, problem.Error())
		}
	}
	institution, err := n.store.Institution(n.institution.reporter)
	if err == nil && institution != nil && institution.Role == risk.RoleHub {
		messages = append(messages, n.features.cluster.Warnings(context.Background())...)
	}
	return messages
}
