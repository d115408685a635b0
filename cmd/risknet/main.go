// Command risknet runs the nodes of a network that shares a payment blacklist. It also sends
// queries and commands to the nodes. This package handles only flags, output and exit codes. Other
// packages do the work.
//
// Each subcommand runs on the main goroutine. SIGINT and SIGTERM cancel its context.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	_ "time/tzdata" // without zone files, Go would ignore TZ and use UTC

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/ownwrites"
	"github.com/risknet/risknet/internal/problem"
)

func main() { os.Exit(run(os.Args[1:])) }

// run executes a command line and returns the exit code: 0 for success, 1 for a refusal or failure,
// and 2 for incorrect usage. With --exit-code, a payment check has further codes; see adviceStatus.
func run(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	stdout, stderr := &escapingWriter{out: os.Stdout}, &escapingWriter{out: os.Stderr}
	defer stdout.Close()
	defer stderr.Close()
	root := newRootCommand()
	outputFlag = root.PersistentFlags().Lookup("output")
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	commandStarted := trackCommandStarted(root)
	var writes ownwrites.Tracker
	cmd, err := root.ExecuteContextC(writes.Track(ctx))
	if isTerminal(os.Stdin) && isTerminal(os.Stderr) && writes.Wait(ctx) {
		fmt.Fprintln(stderr, tr(ownwrites.Warning))
	}
	if err == nil {
		return 0
	}
	if status, ok := errors.AsType[adviceStatus](err); ok {
		return int(status)
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = problem.Errorf("interrupted")
	}
	err = rewordRefusedTime(unknownCommandError(root, err))
	isUsageError := problem.KindOf(err) == problem.Usage
	if onText != nil {
		onText(i18n.Textf("%s", problem.ChineseAlone(err)))
	}
	english := errorInEnglish(err)
	if !isUsageError && !*commandStarted { // cobra's own errors do not say what to do
		english += "; see --help"
		isUsageError = true
	}
	switch {
	case !isChineseLocale():
		fmt.Fprintln(stderr, "risknet: "+english)
	case isTerminal(os.Stderr) && isUTF8Locale():
		fmt.Fprintln(stderr, "risknet: "+errorInChineseAlone(cmd, err, isUsageError))
	default:
		fmt.Fprintln(stderr, "risknet: "+english)
		fmt.Fprintln(stderr, errorInChinese(cmd, err, isUsageError))
	}
	if isUsageError {
		return 2
	}
	return 1
}

// errorInEnglish returns the text of an error for a person. A node's advice to repeat a command is
// worded for programs, so it is replaced.
func errorInEnglish(err error) string {
	return strings.ReplaceAll(err.Error(), nodeRetryAdvice, "run the same command again")
}
