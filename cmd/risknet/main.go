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

	"github.com/risknet/risknet/internal/ownwrites"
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
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	commandStarted := trackCommandStarted(root)
	var writes ownwrites.Tracker
	cmd, err := root.ExecuteContextC(writes.Track(ctx))
	if isTerminal(os.Stdin) && isTerminal(os.Stderr) && writes.Wait(ctx) {
		fmt.Fprintln(stderr, inLocale(ownwrites.Warning, ownwrites.WarningInChinese))
	}
	if err == nil {
		return 0
	}
	if status, ok := errors.AsType[adviceStatus](err); ok {
		return int(status)
	}
	err = rewordRefusedTime(unknownCommandError(root, err))
	_, isUsageError := errors.AsType[usageError](err)
	text := err.Error()
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		text = "interrupted"
	}
	// The node's retry hint is meant for programs. Rephrase it for a person.
	text = strings.ReplaceAll(text, "send the same bytes again", "run the same command again")
	if !isUsageError && !*commandStarted { // cobra's own errors do not say what to do
		text += "; see --help"
	}
	fmt.Fprintln(stderr, "risknet: "+text)
	if explanation := errorInChinese(cmd, err, isUsageError || !*commandStarted); explanation != "" && isChineseLocale() {
		fmt.Fprintln(stderr, explanation)
	}
	if isUsageError || !*commandStarted {
		return 2
	}
	return 1
}
