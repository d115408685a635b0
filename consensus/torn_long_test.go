//go:build guides

package consensus

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// The entries of a torn write were not acknowledged, so they may be lost. All other entries must
// survive, and the log must accept new entries. Leftovers of the torn write must not reappear after
// a shorter write at the same offset.
func TestTornWriteAtTheEndOfAFileLosesNothing(t *testing.T) {
	useShortFiles(t, 8<<20)
	fs := useTearingFS(t)
	for _, test := range tornWriteCases {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel() // the test is I/O bound
			dir := fs.newDir(t, test.tear)
			log := openTestLog(t, dir)
			last := appendUntilPowerOff(t, log, 1)
			log.Close() // fails, because the power is off
			fs.restorePower(dir)

			log = openTestLog(t, dir)
			if test.isComplete {
				last += entriesPerAppend
			}
			requireEntries(t, log, last)
			if err := log.StoreLogs([]*raft.Log{newLongEntry(last + 1)}); err != nil {
				t.Fatal(err)
			}
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			log = openTestLog(t, dir)
			defer log.Close()
			requireEntries(t, log, last+1)
		})
	}
}

// Truncating the end of the log writes an index to the last file, even if the file is not full.
func TestTornTruncationLosesNothing(t *testing.T) {
	useShortFiles(t, 1<<20)
	fs := useTearingFS(t)
	for _, test := range tornWriteCases {
		t.Run(test.name, func(t *testing.T) {
			dir := fs.newDir(t, test.tear)
			log := openTestLog(t, dir)
			for index := uint64(1); index <= 100; index++ {
				if err := log.StoreLog(newLongEntry(index)); err != nil {
					t.Fatal(err)
				}
			}
			if err := log.DeleteRange(98, 100); !errors.Is(err, errPowerOff) {
				t.Fatal(err)
			}
			log.Close() // fails, because the power is off
			fs.restorePower(dir)

			log = openTestLog(t, dir)
			requireEntries(t, log, 100) // nothing was deleted; a leader would try again
			if err := errors.Join(log.DeleteRange(98, 100), log.StoreLog(newLongEntry(98))); err != nil {
				t.Fatal(err)
			}
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			log = openTestLog(t, dir)
			defer log.Close()
			requireEntries(t, log, 98)
		})
	}
}

// All servers fill a log file at about the same entry, so one power failure can tear the same write
// on several servers.
func TestNetworkRecoversWithTornWritesOnTwoOfThreeServers(t *testing.T) {
	useShortFiles(t, 16<<20)
	fs := useTearingFS(t)
	dirs := map[string]string{"s1": t.TempDir(), "s2": fs.newDir(t, tornWriteCases[4].tear), "s3": fs.newDir(t, tornWriteCases[10].tear)}
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = func(c *Config) {
			c.store, c.Dir, c.Logger = nil, dirs[c.ID], slog.New(slog.DiscardHandler)
		}
		servers := n.startVoters(3)
		if n.leader() != servers[0] {
			t.Fatal("this test requires the first server to be the leader")
		}
		var acknowledged []string
		for fs.findTornWrite(dirs["s2"]) == nil || fs.findTornWrite(dirs["s3"]) == nil {
			text := fmt.Sprint(len(acknowledged), strings.Repeat("x", 500<<10))
			if _, err := servers[0].propose(n.timeoutContext(5*time.Second), text); err == nil {
				acknowledged = append(acknowledged, text)
			} else if len(acknowledged) < 20 {
				t.Fatalf("after %d entries: %v", len(acknowledged), err)
			}
		}
		for _, s := range servers[1:] {
			_ = s.Stop() // this may fail, because the power is off
			s.machine = s.machine.crash()
			fs.restorePower(dirs[s.ID])
			s.start()
		}
		n.publish(n.leader(), "after the power failure")
		n.waitUntilAllEqual(servers...)
		missing := slices.DeleteFunc(slices.Clone(acknowledged), func(text string) bool {
			return slices.Contains(servers[1].machine.texts(), text)
		})
		if len(missing) > 0 {
			t.Fatalf("%d of %d acknowledged entries are lost", len(missing), len(acknowledged))
		}
	})
}
