package node

import (
	"context"
	"slices"
	"sync/atomic"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/replica/renewal"
	"github.com/risknet/risknet/risk"
)

// Status returns the status of this node.
func (n *Node) Status() *apiv1.NodeStatusResponse {
	view, stats, position := n.checker.Load(), n.replication.raft.Stats(), n.store.Position()
	digest := n.store.Digest()
	epochs, commitments := n.tokenKeyCommitments()
	// An exception is the institution's custom advice for one identifier. The status reports how
	// many exceptions are not yet hashed with the newest key, and whether this node lacks a recent
	// copy from another node of the institution.
	//
	// Departure is "suspended" or "exited" if the institution has left the network.
	return &apiv1.NodeStatusResponse{
		Name: n.cfg.Name, Id: n.id.String(), Role: roleOf(&stats),
		Size: view.Head.Size, Root: view.Head.Root[:], Digest: digest[:],
		Applied: position.Index, Committed: stats.Committed, AgeMs: n.checker.Age().Milliseconds(),
		Listings: n.store.Count(), RulesVersion: view.ProgramVersion, Leader: stats.LeaderID,
		Ready: n.ready() == nil, Server: n.recovery.self.raftServerID(), LedgerFrom: n.store.LedgerFrom(),
		TokenEpochs: epochs, Term: stats.Term, CertificateExpiresAtMs: n.creds.Expires().UnixMilli(),
		ExceptionsLeftBehind: n.features.countLeftBehind(n.keys.Current().Epochs()), AppliesProtocol: risk.ProtocolVersion,
		OldestSubjectEpoch: n.features.oldestSubjectEpoch(), HasOldMerchantPairs: n.features.links.WatchesOnlyOldKey(n.keys.Current().Epochs()),
		ExceptionsAlone:  n.features.ownControls.Alarm() != nil,
		TokenCommitments: commitments, ReporterMissing: n.cfg.Reporter == "", Departure: n.institution.departure(),
		Alarms: textsOf(n.alarms()), Raft: n.cfg.Listen.Raft, Process: n.process.String(), Payments: n.paymentStatus(),
	}
}

// recordingFor returns nil for a caller of another institution, because the result reveals the number of payments.
func (f *features) recordingFor(ctx context.Context, d *disk) *apiv1.Recording {
	if callerOf(ctx).Institution != f.env.Institution() {
		return nil
	}
	freeBytes := int64(d.freeBytes.Load()) - 2*int64(d.reserve)
	return f.answers.Recorder.Recording(f.env.Now(), freeBytes)
}

func roleOf(stats *consensus.Stats) string {
	switch {
	case stats.Role == "leader":
		return "leader"
	case isVoter(stats):
		return "voter"
	default:
		return "follower"
	}
}

func isVoter(stats *consensus.Stats) bool {
	return slices.ContainsFunc(stats.Servers, func(s consensus.Server) bool { return s.ID == stats.ID && s.Voter })
}

// alarms returns this node's problems that require an operator. Each message says what to do.
func (n *Node) alarms() []error {
	raised := []error{
		n.disk.readOnlyReason(),
		n.disk.recordSpaceAlarm(),
		renewal.ExpiryWarning(n.creds, n.now()),
		loadError(&n.creds.ReloadError),
		loadError(&n.creds.RefusalError),
		n.features.exceptions.KeyRotationAlarm(), // a new hashing key disabled some local overrides
		n.rules.brake.Alarm(),                    // a new rule stopped too many legitimate payments and was reverted
		n.features.backups.Alarm(),
		n.features.identityChecks.Alarm(),
		loadError(&n.rules.memory.tooSmallAlarm),
		n.features.fills.Alarm(),
		loadError(&n.replication.clocks.skewAlarm),
		n.institution.membershipError(),
		n.access.guestsAlarm(),
		loadError(&n.recovery.cloneAlarm),
		loadError(&n.recovery.aheadOfNetworkAlarm),
		loadError(&n.recovery.otherLeader), // peers follow a different leader
	}
	if problem := loadError(&n.recovery.founding.waitReason); problem != nil && n.Head().Size == 0 {
		raised = append(raised, problem)
	}
	raised = slices.Concat(raised, n.features.losses.Alarms(), n.features.answers.Copies.Alarms(), n.rules.off.alarms(), n.replication.alarms())
	return slices.DeleteFunc(raised, func(err error) bool { return err == nil })
}

func textsOf(errs []error) (texts []string) {
	for _, err := range errs {
		texts = append(texts, err.Error())
	}
	return texts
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
// network-wide alarms, so only its nodes include them. An element is nil if its problem is absent.
func (n *Node) allAlarms() []error {
	errs := n.alarms()
	if problem := loadError(&n.recovery.founding.waitReason); problem != nil && n.Head().Size == 0 {
		errs = append(errs, alarmkind.NoNetwork.Wrap(problem))
	}
	errs = append(errs, loadError(&n.checkpoints.diverged), n.features.ownControls.Alarm(), loadError(&n.recovery.wrongAddress), n.keys.Err())
	if record := n.access.ownRecord(); record != nil {
		errs = append(errs, n.creds.CheckHosts(hostsOf(record)))
	}
	if n.cfg.Reporter == "" {
		errs = append(errs, errNoReporter)
	}
	institution, err := n.store.Institution(n.institution.reporter)
	if err == nil && institution != nil && institution.Role == risk.RoleHub {
		errs = append(errs, n.features.cluster.Alarms(context.Background())...)
	}
	return errs
}
