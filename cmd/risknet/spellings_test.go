//go:build guides && upgrade

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/testnet"
)

// reportedSpellings has a kind, a spelling that is reported, and another spelling of the same subject.
var reportedSpellings = [][3]string{
	{"person", "name/José Muñoz", "name/Jose Munoz"}, {"person", "name/韩　岚", "name/韩岚"}, {"person", "FR/护照/12AB34567", "FR/PASSPORT/12AB34567"},
	{"company", "name/Northgale Company Limited", "name/Northgale Co., Ltd."}, {"url", "hxxp://a.example/pay/", "http://a.example/pay?utm_source=x"},
	{"email", "made.up@gmail.com", "madeup+shop@gmail.com"}, {"device", "6B1F0C5277AA4E0B9D215C3E8A90B7D4", "6b1f0c52-77aa-4e0b-9d21-5c3e8a90b7d4"},
	{"wallet", "xrp:XVLhHMPHU98es4dbozjVtdWzVrDjtV5fdx1mHp98tDMoQXb", "xrp:rGWrZyQqhTp9Xu7G5Pkayo7bXjH4k4QYpf"}, {"merchant", "【0102/4711】", "0102/4711"},
}

// plainTokensProtocol is the first protocol in which a listing has the token of its plain spelling.
const plainTokensProtocol = 9

// A release without plain tokens lists the subjects first, and the current program then gives those
// listings their plain tokens.
func TestReleasedProgramFindsTheSpellingThatWasReported(t *testing.T) {
	t.Parallel()
	released, dir := releases.Before(plainTokensProtocol).Program(t), t.TempDir()
	run := func(program, want string, args ...string) {
		t.Helper()
		cmd := exec.Command(program, args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "RISKNET_PROFILE=net/profiles/member-1.yaml")
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Fatalf("%s %q: want %q, got %v: %s", filepath.Base(program), args, want, err, out)
		}
	}
	t.Cleanup(func() {
		if network, err := testnet.Load(filepath.Join(dir, "net")); err == nil {
			_ = network.Down()
		}
	})
	run("risknet", "", "testnet", "up", "--dir", "net", "--nodes", "2")
	for _, spelling := range reportedSpellings {
		kind, reported, other := spelling[0], spelling[1], spelling[2]
		if err := os.WriteFile(filepath.Join(dir, "list.txt"), []byte(reported+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		run(released, "1 accepted", "list", "import", "--kind", kind, "list.txt")
		run("risknet", `"listed":true`, "check", "--subject", kind+"="+reported, "-o", "json")
		run("risknet", "1 revised", "list", "import", "--kind", kind, "list.txt")
		run(released, "1 unchanged", "list", "import", "--kind", kind, "list.txt")
		run("risknet", "1 accepted", "list", "import", "--kind", kind, "--code", "12", "list.txt")
		run("risknet", `"code":99`, "check", "--subject", kind+"="+other, "-o", "json")
		run(released, `"code":12`, "check", "--subject", kind+"="+reported, "-o", "json")
	}
}
