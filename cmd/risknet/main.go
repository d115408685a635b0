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
	"syscall"
	_ "time/tzdata" // without zone files, Go would ignore TZ and use UTC

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/ownwrites"
	"github.com/risknet/risknet/internal/problem"
)

func main() { os.Exit(run(os.Args[1:])) }

// run executes a command line and returns the exit code: 0 for success, 1 for a refusal or failure,
// and 2 for incorrect usage. With --exit-code, a payment check has further codes; see shared.AdviceStatus.
func run(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	stdout, stderr := &cli.EscapingWriter{Out: os.Stdout}, &cli.EscapingWriter{Out: os.Stderr}
	defer stdout.Close()
	defer stderr.Close()
	root := newRootCommand()
	cli.OutputFlag = root.PersistentFlags().Lookup("output")
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	commandStarted := trackCommandStarted(root)
	var writes ownwrites.Tracker
	cmd, err := root.ExecuteContextC(writes.Track(ctx))
	if cli.IsTerminal(os.Stdin) && cli.IsTerminal(os.Stderr) && writes.Wait(ctx) {
		fmt.Fprintln(stderr, cli.Tr(ownwrites.Warning))
	}
	if err == nil {
		return 0
	}
	if status, ok := errors.AsType[shared.AdviceStatus](err); ok {
		return int(status)
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = problem.Errorf("interrupted")
	}
	err = cli.RewordRefusedTime(unknownCommandError(root, err))
	isUsageError := problem.KindOf(err) == problem.Usage
	if cli.OnText != nil {
		cli.OnText(i18n.Textf("%s", problem.ChineseAlone(err)))
	}
	english := cli.ErrorInEnglish(err)
	if !isUsageError && !*commandStarted { // cobra's own errors do not say what to do
		english += "; see --help"
		isUsageError = true
	}
	switch {
	case !cli.IsChineseLocale():
		fmt.Fprintln(stderr, "risknet: "+english)
	case cli.IsTerminal(os.Stderr) && cli.IsUTF8Locale():
		fmt.Fprintln(stderr, "risknet: "+cli.ErrorInChineseAlone(cmd, err, isUsageError))
	default:
		fmt.Fprintln(stderr, "risknet: "+english)
		fmt.Fprintln(stderr, cli.ErrorInChinese(cmd, err, isUsageError))
	}
	if isUsageError {
		return 2
	}
	return 1
}
