// Package root puts the command line together: the map of all commands, the help, errors of usage
// and the exit code.
package root

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// NewCommand returns the command "risknet" with all its subcommands.
func NewCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "risknet",
		Short: "Share payment-risk information between institutions",
		Long: `risknet lets payment institutions share a fraud blacklist. Each institution runs a node (a
server) with a copy of the shared data. This program runs a node, and sends queries and commands
to nodes. One institution, the hub, admits the others and sets the rules.

Most commands need a profile: a file that specifies the node to connect to, your certificate and
your keys. Pass it with --profile, or set RISKNET_PROFILE.

Identifiers, such as card and phone numbers, are sent as keyed hashes, called tokens. Your node
receives a raw identifier only to find decisions that were stored under a closed token key.

To correct a mistake, such as a wrong import, see docs/mistakes.md.`,
		Example:       "  risknet demo --exit\n  risknet --profile hub.yaml list import --kind ip --format ipsum ipsum.txt\n  risknet --profile hub.yaml check --subject ip=203.0.113.9 -o json",
		Version:       version(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := cli.FormatOf(cmd); err != nil {
				return err
			}
			if err := exclusiveFlagsError(cmd); err != nil {
				return err
			}
			if err := cli.MissingFlagsError(cmd); err != nil {
				return err
			}
			if err := missingChoiceError(cmd); err != nil {
				return err
			}
			return cli.FollowTestClock(cmd)
		},
	}
	flags := root.PersistentFlags()
	flags.String("profile", os.Getenv(client.ProfileEnv),
		"profile `file` with the node's address and your credentials (or set "+client.ProfileEnv+")")
	flags.String("endpoint", "", "connect to the node at `host:port` instead of the profile's node")
	flags.StringP("output", "o", "human", "output `format`: human, json or ndjson")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"human", "json", "ndjson"}, cobra.ShellCompDirectiveNoFileComp))
	root.SetFlagErrorFunc(flagError)
	addCommands(root)
	root.AddCommand(newManCommand())
	explainArguments(root)
	explainGuessedVerbs(root)
	showCommonFlagsFirst(root)
	cli.WrapIntegerFlags(root)
	return root
}

// trackCommandStarted returns a pointer to a bool that becomes true when a command begins to run.
// Errors before that point concern flags or arguments.
func trackCommandStarted(root *cobra.Command) *bool {
	started := new(bool)
	var wrap func(*cobra.Command)
	wrap = func(cmd *cobra.Command) {
		if run := cmd.RunE; run != nil {
			cmd.RunE = func(cmd *cobra.Command, args []string) error {
				*started = true
				return run(cmd, args)
			}
		}
		for _, child := range cmd.Commands() {
			wrap(child)
		}
	}
	wrap(root)
	return started
}

// Run executes a command line and returns the exit code: 0 for success, 1 for a refusal or failure,
// and 2 for incorrect usage. With --exit-code, a payment check has further codes; see shared.AdviceStatus.
func Run(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	stdout := &cli.EscapingWriter{Out: os.Stdout}
	stderr := &cli.EscapingWriter{Out: os.Stderr}
	defer stdout.Close()
	defer stderr.Close()
	keyfile.Ask = func(prompt i18n.Text) ([]byte, error) { return cli.AskPassphrase(ctx, prompt) }
	root := NewCommand()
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
	err = unknownCommandError(root, err)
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
