package explain

import "github.com/risknet/risknet/internal/i18n"

// AlarmKinds has the phrase that identifies each kind of alarm in node/replica/alarms/kinds.go. The
// catalogue translates a phrase to an explanation of the whole alarm. The first match counts.
var AlarmKinds = []string{
	"{alarm}not ready: ",
	"{alarm}damage: a listed ",
	"{alarm}does not answer, and said last",
	"{alarm}this node holds more than the network",
	"{alarm}two networks run under one name",
	"{alarm}too few of the voters that this node knows confirm it",
	"{alarm}the data directory cannot be trusted",
	"{alarm}waiting until a majority of the other voters has as much data as this node had",
	"{alarm}an impossible answer of another node is ignored",
	"{alarm}this node has no network yet",
	"{alarm}this node is rebuilt from the other nodes",
	"{alarm}another node has another root at this size",
	"{alarm}it has diverged, signs nothing more",
	"{alarm}this node has lost own data",
	"{alarm}the restore is not complete",
	"{alarm}the automatic backup has failed",
	"{alarm}the own exceptions may be old",
	"{alarm}own exceptions have no effect any more",
	"{alarm}the table of identity checks is full",
	"{alarm}serves: has no valid reporter id",
	"{alarm}holds and warnings were damaged on the disk",
	"{alarm}the journal begins anew, what it held is lost",
	"{alarm}has stopped too many good payments here",
	"{alarm}the memory for payments will run out",
	"{alarm}started without velocity counters",
	"{alarm}the copy of the history of",
	"{alarm}the older history of your other nodes does not fit",
	"{alarm}a declared counter does not fit",
	"{alarm}the memory for payments is full",
	"{alarm}the disk of this node is nearly full",
	"{alarm}the disk of this node's anchor is full",
	"{alarm}the recorded checks have no more space",
	"{alarm}this node has too few file descriptors",
	"{alarm}the data directory of this node is gone",
	"{alarm}this node's clock is",
	"{alarm}the ledger's time is ahead",
	"{alarm}this node rejects the leader's timestamp",
	"{alarm}runs twice: ",
	"{alarm}connects from the address ",
	"{alarm}must sign together",
	"{alarm}the institution of this node is",
	"{alarm}has left. Still to do: ",
	"{alarm}and there is no third clock to compare them with",
	"{alarm}the disk hangs",
	"{alarm}the log cannot be written",
	"{alarm}the certificate files were changed and cannot be used",
	"{alarm}tls.certificate: was not issued by a CA in tls.ca",
	"{alarm}open connections go on until one of the two restarts",
	"{alarm}this node's certificate ends at",
	"{alarm}the client certificate of ",
	"{alarm}this node does not listen at the address in its record",
	"{alarm}tls.certificate: does not name",
	"{alarm}this node's certificate was revoked",
	"{alarm}a node record has the raft address of another node",
	"{alarm}the store is damaged",
	"{alarm}reporter: is missing in node.yaml",
	"{alarm}token_keys: the key of epoch",
}

// Alarm returns an alarm as a text. In Chinese, its explanation comes first. The English follows, because
// the node's operators need its details.
func Alarm(alarm string) i18n.Text {
	explained := i18n.Textf("A node has raised an alarm; tell its operators: %s", alarm)
	if kind := kindOfAlarm(alarm); kind != "" {
		explained = i18n.Textf("{explained alarm}%s. (%s)", i18n.Textf(kind), alarm)
	}
	return i18n.Pair("%[1]s", "%[2]s", alarm, explained)
}

// IsClockAlarm reports whether an alarm says that the node's clock differs from another clock or from the ledger's time.
func IsClockAlarm(alarm string) bool {
	kind := kindOfAlarm(alarm)
	return kind == "{alarm}this node's clock is" || kind == "{alarm}the ledger's time is ahead"
}
