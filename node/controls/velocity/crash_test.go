package velocity

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/sys/fault"
)

const crashDirEnv = "RISKNET_VELOCITY_CRASH_DIR"

// If the process is killed at any step of a save, the next process must restore every previously
// saved payment exactly once. Crash points exist only with the faults build tag:
//
//	go test -tags faults ./node/controls/velocity
func TestAKillAtAnyStepLosesNoSavedPayment(t *testing.T) {
	if !fault.Armed {
		t.Skip("this build has no crash points")
	}
	// The last crash point comes when the newest file holds all counters, before the older files
	// are removed.
	for _, point := range []string{"node: velocity written, not synced", "node: velocity synced", "node: velocity is in one file"} {
		for _, occurrence := range []int{1, 2, 5} {
			t.Run(fmt.Sprint(point, "@", occurrence), func(t *testing.T) {
				node := newTestNode(t, 400)
				node.checkPayment(1, 0)
				node.log.Save()
				child := exec.Command(os.Args[0], "-test.run=^TestProcessStartedByKillTest$")
				child.Env = append(os.Environ(), crashDirEnv+"="+node.dir, fmt.Sprintf("%s=%s@%d", "RISKNET_CRASH_AT", point, occurrence))
				var stdout, stderr bytes.Buffer
				child.Stdout, child.Stderr = &stdout, &stderr
				if err := child.Run(); err == nil || !strings.Contains(stderr.String(), "crash point hit: "+point) {
					t.Fatalf("%v: %s%s", err, stdout.String(), stderr.String())
				}
				saveCount := int64(strings.Count(stdout.String(), "saved"))
				node.restart()
				if count, _ := node.checkPayment(1, 0); count < saveCount || count > saveCount+1 {
					t.Errorf("restored %d payments after %d saves", count, saveCount)
				}
				if strings.Contains(node.logged.String(), "WARN") {
					t.Error(node.logged.String())
				}
			})
		}
	}
}

// TestProcessStartedByKillTest is the child process of TestAKillAtAnyStepLosesNoSavedPayment.
func TestProcessStartedByKillTest(t *testing.T) {
	dir := os.Getenv(crashDirEnv)
	if dir == "" {
		t.Skip("runs only as the child process of TestAKillAtAnyStepLosesNoSavedPayment")
	}
	node := newTestNode(t, 400)
	node.dir = dir
	node.restart()
	for id := range 20 * maxSavesPerPass {
		node.checkPayment(1, 1+id)
		node.log.Save()
		fmt.Println("saved")
	}
}
