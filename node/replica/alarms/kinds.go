// Package alarms reports which kinds of alarm are currently raised.
//
//   - kinds.go: lists the kinds of alarm and their phrases
//   - log.go: records when each kind of alarm was last logged
//   - metric.go: exports the alarms to Prometheus
//   - lastalarms.go: remembers the last alarms of unreachable nodes
package alarms

import (
	"slices"

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

type kind struct {
	name alarmkind.Kind
	// phrases are parts of the alarm's text. Operators and front ends search for them;
	// see docs/reference/alarms.md.
	phrases []string
	// isCondition is set for a lasting condition, such as a full disk. Other alarms are events,
	// which stay raised for eventAlarmDuration after they are logged.
	isCondition bool
}

const (
	condition = true
	event     = false
)

// kinds lists all kinds of alarm.
//
// Monitoring and front ends depend on the names and phrases, so they cannot be reworded. Each
// phrase is only a fragment of a longer message.
var kinds = []kind{
	// A node is down. The message repeats that node's last alarm.
	{alarmkind.LastWords, []string{"does not answer, and said last"}, condition},
	{alarmkind.NotReady, []string{"not ready: "}, event},             // covered by the metric risknet_ready
	{alarmkind.ListingDamaged, []string{"damage: a listed "}, event}, // covered by the metric risknet_damage_total
	// These two quote other errors, such as that of a full disk.
	{alarmkind.OwnDataLost, []string{"this node has lost own data", "the restore is not complete"}, condition},
	{alarmkind.BackupFailed, []string{"the automatic backup has failed"}, condition},
	{alarmkind.Ahead, []string{"this node holds more than the network"}, condition},
	{alarmkind.TwoNetworks, []string{"two networks run under one name"}, condition},
	{alarmkind.LeaderUnconfirmed, []string{"too few of the voters that this node knows confirm it"}, condition},
	{alarmkind.DataInDoubt, []string{"the data directory cannot be trusted", "waiting until a majority of the other voters has as much data as this node had"}, event},
	{alarmkind.PeerIgnored, []string{"an impossible answer of another node is ignored"}, event},
	{alarmkind.NoNetwork, []string{"this node has no network yet"}, condition},
	// The node's data was unusable, so the node starts again with empty data.
	{alarmkind.NewLife, []string{"this node is rebuilt from the other nodes"}, event},
	{alarmkind.Forked, []string{"another node has another root at this size"}, event},
	{alarmkind.Diverged, []string{"it has diverged, signs nothing more"}, condition},
	// This node may have missed changes and payments at the institution's other nodes.
	{alarmkind.ExceptionsOld, []string{"the own exceptions may be old"}, condition},
	{alarmkind.ExceptionsEnded, []string{"own exceptions have no effect any more"}, condition},
	{alarmkind.IdentityChecksFull, []string{"the table of identity checks is full"}, condition},
	{alarmkind.JournalLost, []string{"the journal begins anew, what it held is lost"}, event},
	{alarmkind.MessagesDamaged, []string{"holds and warnings were damaged on the disk"}, event},
	{alarmkind.RulesBraked, []string{"has stopped too many good payments here"}, condition},
	{alarmkind.CountersFilling, []string{"the memory for payments will run out"}, condition},
	{alarmkind.CountersMissing, []string{"started without velocity counters"}, condition},
	{alarmkind.HistoryBehind, []string{"the copy of the history of"}, condition},
	{alarmkind.HistoryTooLarge, []string{"the older history of your other nodes does not fit"}, condition},
	{alarmkind.CounterTooLarge, []string{"a declared counter does not fit"}, condition},
	{alarmkind.PaymentsForgotten, []string{"the memory for payments is full"}, condition},
	// The anchor is a directory in which the node records its last log position.
	{alarmkind.DiskFull, []string{"the disk of this node is nearly full", "the disk of this node's anchor is full"}, condition},
	{alarmkind.RecordsCapped, []string{"the recorded checks have no more space"}, condition},
	{alarmkind.Descriptors, []string{"this node has too few file descriptors"}, condition},
	{alarmkind.DataGone, []string{"the data directory of this node is gone"}, condition},
	{alarmkind.Clock, []string{"this node's clock is", "the ledger's time is ahead", "this node rejects the leader's timestamp"}, condition},
	{alarmkind.RunsTwice, []string{"runs twice: "}, condition},
	{alarmkind.Moved, []string{"connects from the address "}, condition},
	{alarmkind.HubKeys, []string{"must sign together"}, condition},
	{alarmkind.InstitutionLeft, []string{"the institution of this node is"}, condition}, // this node must be removed
	{alarmkind.Departure, []string{"has left. Still to do: "}, condition},               // cleanup is pending after an institution left
	{alarmkind.ClocksApart, []string{"and there is no third clock to compare them with"}, condition},
	{alarmkind.DiskFailing, []string{"the disk hangs", "the log cannot be written"}, event},
	{alarmkind.CertificateUnusable, []string{"the certificate files were changed and cannot be used", "tls.certificate: was not issued by a CA in tls.ca"}, condition},
	// One node refuses the certificate of another. Their existing connections still work until
	// either node restarts.
	{alarmkind.CertificateRefused, []string{"open connections go on until one of the two restarts"}, condition},
	{alarmkind.CertificateEnds, []string{"this node's certificate ends at"}, condition},
	// Other institutions can read risknet_alarm, so this kind has a private metric instead.
	{alarmkind.CallerCertificate, []string{"the client certificate of "}, condition},
	{alarmkind.Misplaced, []string{"this node does not listen at the address in its record"}, condition},
	{alarmkind.CertificateHosts, []string{"tls.certificate: does not name"}, condition},
	{alarmkind.CertificateRevoked, []string{"this node's certificate was revoked"}, event},
	{alarmkind.AddressTwice, []string{"a node record has the raft address of another node"}, event},
	{alarmkind.StoreDamaged, []string{"the store is damaged"}, event},
	{alarmkind.ReporterMissing, []string{"reporter: is missing in node.yaml"}, condition},
	{alarmkind.GuestRefused, []string{"serves: has no valid reporter id"}, condition},
	{alarmkind.TokenKey, []string{"token_keys: the key of epoch"}, condition},
	{alarmkind.Other, nil, event},
}

// indexOf returns the index of a kind in kinds, or -1.
func indexOf(name alarmkind.Kind) int {
	return slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })
}

// hasLabel reports whether the metric risknet_alarm shows the kind.
func (k kind) hasLabel() bool {
	return k.name != alarmkind.NotReady && k.name != alarmkind.ListingDamaged && k.name != alarmkind.CallerCertificate
}
