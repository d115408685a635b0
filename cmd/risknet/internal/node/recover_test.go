package node

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/node"
)

func TestRecoveryNeverAdvisesRecordingAListenHost(t *testing.T) {
	record := node.Addresses{Raft: "n1.example:1", API: "n1.example:2", HTTP: "n1.example:3"}
	for listen, want := range map[string]string{
		"n1.example:1 n1.example:2 n1.example:3": "",
		":1 0.0.0.0:2 [::]:3":                    "",
		"10.1.0.4:1 :2 :3":                       "risknet --endpoint n1.example:2 node move --node n1 --raft HOST:PORT",
		":1 :12 :3":                              "risknet --endpoint HOST:PORT node move --node n1 --api HOST:PORT",
		"n1.example:11 n1.example:12 :3":         "risknet --endpoint n1.example:12 node move --node n1 --raft n1.example:11 --api n1.example:12",
	} {
		at := strings.Fields(listen)
		info := &node.RecoverInfo{Record: record, Listen: node.Addresses{Raft: at[0], API: at[1], HTTP: at[2]}}
		if got := moveCommand("n1", info); got != want {
			t.Errorf("%s: got %q, want %q", listen, got, want)
		}
	}
}
