package main

import (
	"context"
	"encoding/json"
	"flag"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lmittmann/tint"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

// scriptNodes are the nodes of one script that run in the test's process.
type scriptNodes struct {
	net  *testnet.Local
	logs nodeLogs
}

// scriptNodesKey is the key of a script's [scriptNodes] among its values.
type scriptNodesKey struct{}

// controlNodes implements the script command `nodes`:
//
//	nodes up [--nodes N] [--voters N] [--institutions LIST] [--protocol N]
//	nodes kill NAME
//
// `nodes up` makes the same files as `risknet testnet up --dir net`, so `risknet testnet cut` and
// `heal` work too. The nodes stop when the script ends. They have the test's environment and time
// zone, not the script's.
func controlNodes(ts *testscript.TestScript, neg bool, args []string) {
	nodes := ts.Value(scriptNodesKey{}).(*scriptNodes)
	switch {
	case !neg && len(args) > 0 && args[0] == "up" && nodes.net == nil:
		nodes.start(ts, parseNetworkFlags(ts, args[1:]))
	case !neg && len(args) == 2 && args[0] == "kill" && nodes.net != nil:
		ts.Check(nodes.net.Kill(args[1]))
	default:
		ts.Fatalf("usage: nodes up [FLAGS] once, then nodes kill NAME")
	}
}

// parseNetworkFlags reads the flags that `nodes up` shares with `risknet testnet up`.
func parseNetworkFlags(ts *testscript.TestScript, args []string) testnet.Options {
	o := testnet.Options{Dir: ts.MkAbs("net"), Now: time.Now(), Tune: keepDefaultLimits}
	flags := flag.NewFlagSet("nodes up", flag.ContinueOnError)
	flags.IntVar(&o.Nodes, "nodes", 3, "number of nodes")
	flags.IntVar(&o.Voters, "voters", 0, "number of nodes that vote")
	institutions := flags.String("institutions", "", "the institution of each node")
	protocol := flags.Uint("protocol", uint(risk.ProtocolVersion), "the first protocol")
	ts.Check(flags.Parse(args))
	if *institutions != "" {
		o.Institutions = strings.Split(*institutions, ",")
		o.Nodes = len(o.Institutions)
	}
	o.Protocol = uint32(*protocol)
	if o.Protocol >= industry.CompleteProtocol {
		o.Rules = industry.Complete
	}
	return o
}

// keepDefaultLimits takes back the long waits of [testnet.NewLocal], since scripts let some of them expire.
func keepDefaultLimits(cfg *config.Config) { cfg.Limits = config.Default().Limits }

func (n *scriptNodes) start(ts *testscript.TestScript, o testnet.Options) {
	ctx, cancel := context.WithTimeout(context.Background(), await.Patience)
	defer cancel()
	n.logs = nodeLogs{Handler: slog.DiscardHandler, dir: o.Dir}
	var err error
	n.net, err = testnet.NewLocal(ctx, o, slog.New(&n.logs))
	ts.Check(err)
	ts.Check(writeAddresses(n.net.Plan))
}

func (n *scriptNodes) stop(fail func(args ...any)) {
	if n.net == nil {
		return
	}
	if err := n.net.Stop(); err != nil {
		fail(n.net.Plan.Dir, ": ", err)
	}
	for _, file := range n.logs.files {
		_ = file.Close()
	}
}

// writeAddresses writes testnet.json, in which scripts look up the addresses of nodes.
func writeAddresses(plan *testnet.Plan) error {
	state := testnet.Processes{Network: plan.Network, Profiles: plan.Profiles}
	for _, n := range plan.Nodes {
		state.Nodes = append(state.Nodes, testnet.ProcessNode{
			Name: n.Name, Institution: n.Institution, Config: n.Config, Data: filepath.Join(n.Dir, "data"),
			Raft: n.Raft, API: n.API, HTTP: n.HTTP, Resp: n.Redis,
		})
	}
	text, err := json.MarshalIndent(state, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(plan.Dir, "testnet.json"), text, 0o600)
}

// nodeLogs gives each node the file node.log that it would have as a process.
type nodeLogs struct {
	slog.Handler
	dir   string
	files []*os.File
}

// WithAttrs opens the log of a node. [testnet.Local] calls it with the node's name.
func (l *nodeLogs) WithAttrs(name []slog.Attr) slog.Handler {
	file, err := os.Create(filepath.Join(l.dir, "nodes", name[0].Value.String(), "node.log"))
	if err != nil {
		panic(err)
	}
	l.files = append(l.files, file)
	return tint.NewTextHandler(file, &tint.Options{NoColor: true})
}

var (
	startsNodesHere = regexp.MustCompile(`(?m)^nodes up\b`)
	needsProcesses  = regexp.MustCompile(`risknet testnet (add|down|kill|later|pause|restart|resume|status|stop)\b`)
)

func TestScriptsWithInProcessNodesUseNoProcessCommands(t *testing.T) {
	for name, text := range readScripts(t) {
		if command := needsProcesses.FindString(text); command != "" && startsNodesHere.MatchString(text) {
			t.Errorf("%s: `%s` finds no process after `nodes up`", name, command)
		}
	}
}

// readScripts returns the text of each script by its path.
func readScripts(t *testing.T) map[string]string {
	t.Helper()
	quick, _ := filepath.Glob("testdata/script/*.txtar")
	long, _ := filepath.Glob("testdata/script/long/*.txtar")
	if len(quick) == 0 || len(long) == 0 {
		t.Fatal("the scripts have moved")
	}
	scripts := map[string]string{}
	for _, name := range append(quick, long...) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		scripts[name] = string(text)
	}
	return scripts
}
