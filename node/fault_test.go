package node

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/sys/fault"
)

func TestFaultSocketExplainsItsCommands(t *testing.T) {
	armed := "ok"
	if !fault.Armed {
		armed = "this build has no crash points"
	}
	for line, want := range map[string]string{
		"crash node: no such point 3":  armed,
		"crash":                        "use cut, heal or crash NAME N",
		"crash node:":                  "specify a crash point",
		"crash node: after the anchor": "use 1 or more",
		"crash node: point 0":          "use 1 or more",
		"explode":                      "use cut, heal or crash NAME N",
	} {
		if got := new(Node).runFaultCommand(line); !strings.Contains(got, want) {
			t.Errorf("%q is answered %q, want %q", line, got, want)
		}
	}
}
