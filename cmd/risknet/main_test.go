package main

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	gojq "github.com/itchyny/gojq/cli"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/risknet/risknet/cmd/risknet/internal/root"
	"github.com/risknet/risknet/internal/installed"
	"github.com/risknet/risknet/testnet"
)

// newRootCommand has this name because released/freeze runs released_test.go in the trees of releases.
var newRootCommand = root.NewCommand

func TestMain(m *testing.M) {
	// Run at least four tests at a time, even with fewer processors, because networks wait for elections
	// and disks. The flag -parallel overrides this.
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	// Each command is a short-lived process. With the default GOGC, it would spend a third of its CPU
	// time on garbage collection.
	if os.Getenv("GOGC") == "" {
		if err := os.Setenv("GOGC", "400"); err != nil {
			panic(err)
		}
	}
	testscript.Main(m, map[string]func(){
		"risknet": func() {
			alsoRenderInChinese()
			main()
		},
		"jq":       func() { os.Exit(gojq.Run()) }, // for the operations guide; nobody has to install it
		"issued":   issueOldCertificate,
		"settle":   runSettlementSystem,
		"terminal": runTerminal,
	})
}

// TestScripts runs the scripts of the main job, and the scripts that need no network.
// TestLongScripts runs the others.
func TestScripts(t *testing.T) { runScripts(t, "testdata/script") }

// runScripts runs the scripts of a directory. A script may start networks in the subdirectories
// "net" and "other". runScripts stops any that are still running at the end.
func runScripts(t *testing.T, dir string) {
	t.Helper()
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir:       dir,
		Condition: installed.ScriptCondition,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"usage": requireExitCode(2),
			"fails": requireExitCode(1),
			"same":  compareAnswers,
		},
		Setup: func(env *testscript.Env) error {
			env.Defer(func() {
				for _, dir := range []string{"net", "other"} {
					if p, err := testnet.Load(filepath.Join(env.WorkDir, dir)); err == nil {
						_ = p.Down()
					}
				}
			})
			failOnChineseFaults(env, t.Error)
			docs, err := filepath.Abs("../../docs")
			env.Setenv("DOCS", docs)
			env.Setenv("PAYMENTS", os.Getenv("RISKNET_PAYMENTS")) // the number of payments in monthsums.txtar
			env.Setenv("GOGC", os.Getenv("GOGC"))
			// Payment totals can be submitted only for past days, so scripts use the previous two months.
			lastMonth := time.Now().AddDate(0, 0, -time.Now().Day())
			env.Setenv("LAST_MONTH", lastMonth.Format("2006-01"))
			env.Setenv("MONTH_BEFORE", lastMonth.AddDate(0, 0, -lastMonth.Day()).Format("2006-01"))
			return err
		},
	})
}

// requireExitCode runs a command that must end with this exit code.
func requireExitCode(code int) func(*testscript.TestScript, bool, []string) {
	return func(ts *testscript.TestScript, neg bool, args []string) {
		err := ts.Exec(args[0], args[1:]...)
		exit, ok := errors.AsType[*exec.ExitError](err)
		if neg || !ok || exit.ExitCode() != code {
			ts.Fatalf("%v: %v, want exit code %d", args, err, code)
		}
	}
}
