package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/risknet/risknet/cmd/risknet/internal/root"
	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/testnet"
)

// newRootCommand has this name because testnet/released/freeze runs released_test.go in the trees of releases.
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
	testscript.Main(withScriptTools{m}, map[string]func(){
		"risknet": func() {
			alsoRenderInChinese(os.Getenv(chineseFaultsEnv))
			main()
		},
		"issued":   issueOldCertificate,
		"settle":   runSettlementSystem,
		"terminal": runTerminal,
	})
}

// withScriptTools runs the tests with `jq` and `await` in the PATH. Unlike the commands of TestMain, they
// are not this program, whose start would take longer than their work.
type withScriptTools struct{ m *testing.M }

func (w withScriptTools) Run() int {
	code, err := w.run()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

func (w withScriptTools) run() (code int, err error) {
	dir, err := os.MkdirTemp("", "script-tools")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	if err := installScriptTools(dir); err != nil {
		return 0, err
	}
	faults := filepath.Join(dir, "chinese-faults")
	alsoRenderInChinese(faults) // for the nodes that run in this process
	code = w.m.Run()
	if text, err := os.ReadFile(faults); err == nil {
		return code, fmt.Errorf("in the test's process:\n%s", text)
	}
	return code, nil
}

// installScriptTools builds jq in dir, so that nobody has to install it, and extends the PATH.
func installScriptTools(dir string) error {
	build := exec.Command("go", "build", "-o", filepath.Join(dir, "jq"), "github.com/itchyny/gojq/cmd/gojq")
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build jq: %w\n%s", err, output)
	}
	bin, err := filepath.Abs("testdata/bin")
	if err != nil {
		return err
	}
	path := []string{dir, bin, os.Getenv("PATH")}
	return os.Setenv("PATH", strings.Join(path, string(filepath.ListSeparator)))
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
			"usage":  requireExitCode(2),
			"fails":  requireExitCode(1),
			"same":   compareAnswers,
			"nodes":  controlNodes,
			"expand": expandFiles,
		},
		Setup: func(env *testscript.Env) error {
			env.Defer(func() {
				for _, dir := range []string{"net", "other"} {
					if p, err := testnet.Load(filepath.Join(env.WorkDir, dir)); err == nil {
						_ = p.Down()
					}
				}
			})
			nodes := &scriptNodes{}
			env.Values[scriptNodesKey{}] = nodes
			env.Defer(func() { nodes.stop(t.Error) })
			failOnChineseFaults(env, t.Error)
			docs, err := filepath.Abs("../../docs")
			env.Setenv("DOCS", docs)
			env.Setenv("PAYMENTS", os.Getenv("RISKNET_PAYMENTS")) // the number of payments in monthsums.txtar
			env.Setenv("GOGC", os.Getenv("GOGC"))
			setDates(env, time.Now())
			return err
		},
	})
}

// setDates defines the dates that scripts use where a fixed date would expire or become too old.
func setDates(env *testscript.Env, now time.Time) {
	month := func(offset time.Month) string {
		return time.Date(now.Year(), now.Month()+offset, 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
	}
	// Payment totals can be submitted only for past days, so scripts use the previous two months.
	env.Setenv("MONTH_BEFORE", month(-2))
	env.Setenv("LAST_MONTH", month(-1))
	env.Setenv("A_WEEK_AGO", now.AddDate(0, 0, -7).Format(time.DateOnly))
	env.Setenv("NEXT_MONTH", month(1))
	env.Setenv("NEXT_YEAR", strconv.Itoa(now.Year()+1))
	// It is about noon in this time zone, so the day does not change while a script runs.
	env.Setenv("NOON_ZONE", fmt.Sprintf("Etc/GMT%+d", now.UTC().Hour()-12))
}

// expandFiles replaces variables such as ${NEXT_MONTH} in a script's files.
func expandFiles(ts *testscript.TestScript, neg bool, files []string) {
	if neg || len(files) == 0 {
		ts.Fatalf("usage: expand FILE...")
	}
	for _, file := range files {
		text := os.Expand(ts.ReadFile(file), ts.Getenv)
		ts.Check(os.WriteFile(ts.MkAbs(file), []byte(text), 0o600))
	}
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
