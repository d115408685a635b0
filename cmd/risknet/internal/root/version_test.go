package root

import (
	"bytes"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// `risknet version` must agree with `risknet --version`, whose output scripts read.
func TestVersionCommandMatchesTheFlag(t *testing.T) {
	run := func(args ...string) string {
		root, out := NewCommand(), &bytes.Buffer{}
		root.SetOut(out)
		root.SetArgs(args)
		if err := root.Execute(); err != nil {
			t.Fatalf("%v: %v", args, err)
		}
		return out.String()
	}
	var got versionJSON
	if err := json.Unmarshal([]byte(run("version", "-o", "json")), &got); err != nil {
		t.Fatal(err)
	}
	newest := slices.Max(got.Protocols)
	if want := fmt.Sprintf("risknet version %s %s, protocol %d\n", got.Version, got.GoVersion, newest); run("--version") != want {
		t.Errorf("--version: got %q, want %q", run("--version"), want)
	}
	if newest != risk.ProtocolVersion || got.Protocols[0] != 1 || got.Platform != runtime.GOOS+"/"+runtime.GOARCH {
		t.Errorf("wrong protocols or platform: %+v", got)
	}
}
