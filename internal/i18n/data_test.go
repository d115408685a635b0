package i18n

import (
	"os"
	"strings"
	"testing"
)

// englishThatIsData lists texts that look like messages, but must stay byte for byte, by the file that
// has them. They are signed or stored, or programs of releases look for them in a node's responses.
var englishThatIsData = map[string][]string{
	"risk/chinese.go": {
		"Ask for the report to be looked at again, and say what is wrong with it.",
		"A document of identity, and what shows that the report is wrong.",
		"The institution that showed you this notice; it passes the request on to the one that reported.",
	},
	"node/replica/alarms/kinds.go": {
		"does not answer, and said last",
		"not ready: ",
		"damage: a listed ",
		"this node has lost own data",
		"the restore is not complete",
		"the automatic backup has failed",
		"this node holds more than the network",
		"two networks run under one name",
		"too few of the voters that this node knows confirm it",
		"the data directory cannot be trusted",
		"waiting until a majority of the other voters has as much data as this node had",
		"an impossible answer of another node is ignored",
		"this node has no network yet",
		"this node is rebuilt from the other nodes",
		"another node has another root at this size",
		"it has diverged, signs nothing more",
		"the own exceptions may be old",
		"own exceptions have no effect any more",
		"the journal begins anew, what it held is lost",
		"holds and warnings were damaged on the disk",
		"has stopped too many good payments here",
		"the memory for payments is full",
		"the memory for payments will run out",
		"the disk of this node is nearly full",
		"the disk of this node's anchor is full",
		"this node has too few file descriptors",
		"the data directory of this node is gone",
		"this node's clock is",
		"runs twice: ",
		"connects from the address ",
		"must sign together",
		"the institution of this node is",
		"has left. Still to do: ",
		"and there is no third clock to compare them with",
		"the disk hangs",
		"the log cannot be written",
		"the certificate files were changed and cannot be used",
		"tls.certificate: was not issued by a CA in tls.ca",
		"open connections go on until one of the two restarts",
		"this node's certificate ends at",
		"the client certificate of ",
		"this node does not listen at the address in its record",
		"tls.certificate: does not name",
		"this node's certificate was revoked",
		"a node record has the raft address of another node",
		"the store is damaged",
		"reporter: is missing in node.yaml",
		"token_keys: the key of epoch",
	},
	"node/history/answers/service.go":   {"this node keeps no decisions; set decisions.keep and decisions.bytes in node.yaml"},
	"node/history/trials/anonymizer.go": {`"a node"`},
	"node/serving/answer.go":            {"scopes_version: "},
	"node/base/wire/unknownfields.go":   {"fields that this node does not know"},
	"node/commands.go":                  {"; send the same bytes again"},
	"node/peers.go":                     {"; send the same bytes again"},
	"node/serving/payment.go": {
		"%d is in the year",
		"%s is more than a day ahead of this node's clock (%s)",
	},
	"node/serving/decisions/outcomes.go": {"at_ms: %d is not a time in the past"},
	"node/rulesoff.go":                   {"the hub has turned rule %s off until %s: "},
	"consensus/transport.go":             {"the entry is not admitted"},
	"api/partner/hold.go":                {"id: no money is held yet"},
}

func TestEnglishThatIsDataIsUnchanged(t *testing.T) {
	for name, texts := range englishThatIsData {
		source, err := os.ReadFile(top + name)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range texts {
			if !strings.Contains(string(source), text) {
				t.Errorf("%s lacks %q; this text is data, so it cannot be reworded", name, text)
			}
		}
	}
}
