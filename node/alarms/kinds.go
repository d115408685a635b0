// Package alarms classifies alarms by their text, and reports which kinds are currently raised.
//
//   - kinds.go: lists the kinds of alarm and the phrases that identify them
//   - log.go: records when each kind of alarm was last logged
//   - metric.go: exports the alarms to Prometheus
//   - lastalarms.go: remembers the last alarms of unreachable nodes
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package alarms

import (
	"slices"
	"strings"
)

type kind struct {
	name string // label in the metric risknet_alarm; empty to omit it
	// phrases are substrings that identify the alarm; see docs/reference/alarms.md. The first matching
	// kind wins.
	phrases []string
	// isCondition is set for a lasting condition, such as a full disk. Other alarms are events,
	// which stay raised for eventAlarmDuration after they are logged.
	isCondition bool
}

const (
	condition = true
	event     = false
)

// otherKind is the kind of logged alarms that match no other kind.
const otherKind = "other"

// kinds lists all kinds of alarm. otherKind must be last, because recordLine relies on its index.
//
// Monitoring and older nodes depend on the names and phrases, so they cannot be reworded. Each
// phrase is only a fragment of a longer message.
var kinds = []kind{
	// A node is down. The message repeats that node's last alarm.
	{"last_words", []string{"does not answer, and said last"}, condition},
	{"", []string{"not ready: "}, event},       // covered by the metric risknet_ready
	{"", []string{"damage: a listed "}, event}, // covered by the metric risknet_damage_total
	// These two quote other errors, such as that of a full disk.
	{"own_data_lost", []string{"this node has lost own data", "the restore is not complete"}, condition},
	{"backup_failed", []string{"the automatic backup has failed"}, condition},
	{"ahead", []string{"this node holds more than the network"}, condition},
	{"two_networks", []string{"two networks run under one name"}, condition},
	{"leader_unconfirmed", []string{"too few of the voters that this node knows confirm it"}, condition},
	{"data_in_doubt", []string{"the data directory cannot be trusted", "waiting until a majority of the other voters has as much data as this node had"}, event},
	{"peer_ignored", []string{"an impossible answer of another node is ignored"}, event},
	{"no_network", []string{"this node has no network yet"}, condition},
	// The node's data was unusable, so the node starts again with empty data.
	{"new_life", []string{"this node is rebuilt from the other nodes"}, event},
	{"forked", []string{"another node has another root at this size"}, event},
	{"diverged", []string{"it has diverged, signs nothing more"}, condition},
	// This node may have missed changes and payments at the institution's other nodes.
	{"exceptions_old", []string{"the own exceptions may be old"}, condition},
	{"exceptions_ended", []string{"own exceptions have no effect any more"}, condition},
	{"journal_lost", []string{"the journal begins anew, what it held is lost"}, event},
	{"messages_damaged", []string{"holds and warnings were damaged on the disk"}, event},
	{"rules_braked", []string{"has stopped too many good payments here"}, condition},
	{"payments_forgotten", []string{"the memory for payments is full"}, condition},
	// The anchor is a directory in which the node records its last log position.
	{"disk_full", []string{"the disk of this node is nearly full", "the disk of this node's anchor is full"}, condition},
	{"records_capped", []string{"the recorded checks have no more space"}, condition},
	{"descriptors", []string{"this node has too few file descriptors"}, condition},
	{"data_gone", []string{"the data directory of this node is gone"}, condition},
	{"clock", []string{"this node's clock is"}, condition},
	{"runs_twice", []string{"runs twice: "}, condition},
	{"moved", []string{"connects from the address "}, condition},
	{"hub_keys", []string{"must sign together"}, condition},
	{"institution_left", []string{"the institution of this node is"}, condition}, // this node must be removed
	{"departure", []string{"has left. Still to do: "}, condition},                // cleanup is pending after an institution left
	{"clocks_apart", []string{"and there is no third clock to compare them with"}, condition},
	{"disk_failing", []string{"the disk hangs", "the log cannot be written"}, event},
	{"certificate_unusable", []string{"the certificate files were changed and cannot be used", "tls.certificate: was not issued by a CA in tls.ca"}, condition},
	// One node refuses the certificate of another. Their existing connections still work until
	// either node restarts.
	{"certificate_refused", []string{"open connections go on until one of the two restarts"}, condition},
	{"certificate_ends", []string{"this node's certificate ends at"}, condition},
	{"misplaced", []string{"this node does not listen at the address in its record"}, condition},
	{"certificate_hosts", []string{"tls.certificate: does not name"}, condition},
	{"certificate_revoked", []string{"this node's certificate was revoked"}, event},
	{"address_twice", []string{"a node record has the raft address of another node"}, event},
	{"store_damaged", []string{"the store is damaged"}, event},
	{"reporter_missing", []string{"reporter: is missing in node.yaml"}, condition},
	{"token_key", []string{"token_keys: the key of epoch"}, condition},
	{otherKind, nil, event},
}

// classify returns the index in kinds that matches text, or -1.
func classify(text string) int {
	return slices.IndexFunc(kinds, func(k kind) bool {
		return slices.ContainsFunc(k.phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
	})
}
