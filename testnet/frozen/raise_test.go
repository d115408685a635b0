//go:build guides

package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// The data of each release gives its recorded answers, reaches the newest protocol with one command,
// takes an import, and replays to the node's root.
func TestRaiseReleasedData(t *testing.T) {
	program := releases.CurrentProgram(t)
	for _, released := range releases.All {
		t.Run(released.Name, func(t *testing.T) {
			t.Parallel()
			r := loadRelease(t, filepath.Join("testdata", released.Name))
			commands := &fixtureBuilder{ctx: t.Context(), program: program, dir: t.TempDir()}
			dir := commands.networkPath()
			r.unpackKeys(t, dir)
			unpackNode(t, r.file(stoppedFile), dir)
			t.Run("as recorded", func(t *testing.T) {
				n := openDirectory(t, dir, startClock(r.Now))
				n.wantProtocol(t, released.Protocol)
				n.wantFacts(t, r.facts)
				n.wantAnswers(t, r.answers)
			})
			t.Run("today", func(t *testing.T) {
				n := openForCommands(t, commands, r)
				n.raiseAndImport(t, commands, released.Protocol)
				n.wantReplayedRoot(t, commands)
				n.verifyLedger(t)
			})
		})
	}
}

// openForCommands starts the node with the clock by which the program signs. If this machine's date is
// before the recording, both clocks run ahead. The node then waits a minute for another node to confirm the time.
func openForCommands(t *testing.T, commands *fixtureBuilder, r *release) *openedRelease {
	t.Helper()
	recordingEnd := time.UnixMilli(r.Now).Add(time.Hour) // includes the time for which the test has run the node
	ahead := max(0, time.Until(recordingEnd))
	if err := wallclock.Advance(commands.networkPath("profiles"), ahead); err != nil {
		t.Fatal(err)
	}
	n := openDirectory(t, commands.networkPath(), func() time.Time { return time.Now().Add(ahead) })
	profile := commands.networkPath("profiles", "hub.yaml")
	commands.editYAML(profile, profile, func(fields map[string]any) {
		fields["endpoint"], _ = n.addresses.Load(fields["endpoint"])
		fields["http"], _ = n.addresses.Load(fields["http"])
	})
	if commands.err != nil {
		t.Fatal(commands.err)
	}
	return n
}

func (n *openedRelease) wantProtocol(t *testing.T, want uint32) {
	t.Helper()
	network, err := n.hub.Network(await.Context(t))
	if err != nil || network.GetProtocol() != want {
		t.Fatalf("the network has protocol %d, want %d: %v", network.GetProtocol(), want, err)
	}
}

func (n *openedRelease) raiseAndImport(t *testing.T, commands *fixtureBuilder, protocol uint32) {
	t.Helper()
	const device = "reported-after-the-raise"
	importArgs := []string{"list", "import", "--kind", "device", "--yes", "-"}
	if protocol < client.OldestWritableProtocol {
		_, err := commands.tryRun("hub", device+"\n", importArgs...)
		if err == nil || !strings.Contains(err.Error(), "cluster protocol --raise") {
			t.Fatalf("an import at protocol %d must be refused with the command for the raise, but got: %v", protocol, err)
		}
	}
	if protocol < risk.ProtocolVersion {
		// The recorded network has a second node, which is down.
		commands.run("hub", "", "cluster", "protocol", "--raise", fmt.Sprint(risk.ProtocolVersion), "--anyway", "--yes")
	}
	imported := commands.parseReply(commands.run("hub", device+"\n", importArgs...))
	if commands.err != nil || imported.Accepted != 1 {
		t.Fatalf("%d rows were accepted, want 1: %v", imported.Accepted, commands.err)
	}
	n.wantProtocol(t, risk.ProtocolVersion)
	await.Condition(t, "the device is listed", func() bool { return n.check(t, "device", device).Listed })
}

// wantReplayedRoot expects "audit replay" to reach the root that the node has.
func (n *openedRelease) wantReplayedRoot(t *testing.T, commands *fixtureBuilder) {
	t.Helper()
	network, err := n.hub.Network(await.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	output, err := commands.tryRun("hub", "", "audit", "replay", "--until", fmt.Sprint(network.Head.Size))
	if err != nil {
		t.Fatal(err)
	}
	var replayed struct{ Root string }
	if err := json.Unmarshal(output, &replayed); err != nil || replayed.Root != hex.EncodeToString(network.Head.Root) {
		t.Errorf("the replay ends with %s, want the root %x: %v", output, network.Head.Root, err)
	}
}
