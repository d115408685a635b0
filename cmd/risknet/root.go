package main

import (
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
)

func newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "risknet",
		Short: "Share payment-risk information between institutions",
		Long: `risknet lets payment institutions share a fraud blacklist. Each institution runs a node (a
server) with a copy of the shared data. This program runs a node, and sends queries and commands
to nodes. One institution, the hub, admits the others and sets the rules.

Most commands need a profile: a file that specifies the node to connect to, your certificate and
your keys. Pass it with --profile, or set RISKNET_PROFILE.

Identifiers, such as card and phone numbers, never leave this machine. Only their keyed hashes,
called tokens, are sent.

To correct a mistake, such as a wrong import, see docs/mistakes.md.`,
		Example:       "  risknet demo --exit\n  risknet --profile hub.yaml list import --kind ip --format ipsum ipsum.txt\n  risknet --profile hub.yaml check --subject ip=203.0.113.9 -o json",
		Version:       version(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := formatOf(cmd); err != nil {
				return err
			}
			if err := exclusiveFlagsError(cmd); err != nil {
				return err
			}
			if err := missingFlagsError(cmd); err != nil {
				return err
			}
			if err := missingChoiceError(cmd); err != nil {
				return err
			}
			return followTestClock(cmd)
		},
	}
	flags := root.PersistentFlags()
	flags.String("profile", os.Getenv(client.ProfileEnv), "profile `file` with the node's address and your credentials (or set "+client.ProfileEnv+")")
	flags.String("endpoint", "", "connect to the node at `host:port` instead of the profile's node")
	flags.StringP("output", "o", "human", "output `format`: human, json or ndjson")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"human", "json", "ndjson"}, cobra.ShellCompDirectiveNoFileComp))
	root.SetFlagErrorFunc(flagError)
	addCommands(root)
	root.AddCommand(newManCommand())
	explainArguments(root)
	wrapIntegerFlags(root)
	return root
}

// newCommandGroup returns a command that only has subcommands. This package calls such a command a noun, and its subcommands
// verbs, as in "risknet list import".
func newCommandGroup(name, short string, verbs ...*cobra.Command) *cobra.Command {
	var names []string
	for _, verb := range verbs {
		names = append(names, verb.Name())
	}
	choices := i18n.Pair(strings.Join(names, ", "), strings.Join(names, "、"))
	noun := &cobra.Command{
		Use:     name + " " + strings.Join(names, "|"),
		Short:   short,
		Example: verbs[0].Example,
		Args:    cobra.ArbitraryArgs,

		ValidArgsFunction: completeInHelpOrder,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usagef("%[1]s: %[2]q is not a subcommand; use %[3]s", name, args[0], choices)
			}
			return usagef("%[1]s: a subcommand is required; use %[2]s", name, choices)
		},
	}
	noun.AddCommand(verbs...)
	return noun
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

// dial creates a client from the --profile and --endpoint flags.
func dial(cmd *cobra.Command) (*client.Client, error) {
	profile, err := loadProfile(cmd)
	if err != nil {
		return nil, err
	}
	endpoint, _ := cmd.Flags().GetString("endpoint")
	return client.Dial(profile, endpoint)
}

// dialWithSigner returns a client and a signer (client.Author) that uses the profile's keys.
func dialWithSigner(cmd *cobra.Command) (*client.Client, *client.Author, error) {
	c, err := dial(cmd)
	if err != nil {
		return nil, nil, err
	}
	a, err := client.NewAuthor(cmd.Context(), c)
	if err == nil {
		err = verifyNetwork(c, a)
	}
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	for _, keyErr := range c.Profile().SigningKeyErrors() {
		note(cmd, "warning: %v. The other keys still work, which is enough for commands that need only one key", keyErr)
	}
	enableRetries(cmd, a)
	if a, err = draftingAuthor(cmd, c, a); err != nil {
		c.Close()
		return nil, nil, err
	}
	return c, a, nil
}

// withNode calls a function with a client for the profile's node, and then closes the client's connections.
func withNode(cmd *cobra.Command, call func(*client.Client) error) error {
	c, err := dial(cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	return call(c)
}

// withAuthor is like withNode, but also passes an Author for signing.
func withAuthor(cmd *cobra.Command, call func(*client.Client, *client.Author) error) error {
	c, signer, err := dialWithSigner(cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	return call(c, signer)
}

// enableRetries makes the Author retry failed commands for up to retryTime and print periodic notices.
func enableRetries(cmd *cobra.Command, a *client.Author) {
	a.Patience = retryTime
	var lastNote atomic.Int64
	a.Retrying = func(err error) { // several commands may fail at the same time
		now, previous := time.Now().UnixNano(), lastNote.Load()
		if now-previous > int64(retryNoteInterval) && lastNote.CompareAndSwap(previous, now) {
			note(cmd, "%s; trying again for up to %s (it is safe to press Ctrl-C)", withoutAPIRetryHint(err), a.Patience)
		}
	}
}

// nodeRetryAdvice is how nodes of all releases tell a program to repeat a command.
const nodeRetryAdvice = "send the same bytes again"

// withoutAPIRetryHint returns err's message without the retry instructions meant for API clients.
func withoutAPIRetryHint(err error) string {
	text, _, _ := strings.Cut(err.Error(), "; "+nodeRetryAdvice)
	return text
}

const (
	// retryTime is how long a command is retried while no majority of voters is available.
	retryTime = 2 * time.Minute
	// retryNoteInterval is the minimum time between retry notices.
	retryNoteInterval = 20 * time.Second
)

// durationValue is a flag value that accepts Go durations and day counts such as 30d.
type durationValue time.Duration

func (d *durationValue) String() string { return time.Duration(*d).String() }
func (d *durationValue) Type() string   { return "duration" }
func (d *durationValue) Set(text string) error {
	v, err := client.ParseDuration(text)
	if err != nil && lacksUnit(text) {
		return problem.Errorf("%[1]q has no unit; write %[1]sd, %[1]sh or %[1]sm", text)
	}
	*d = durationValue(v)
	return err
}

// periodValue is a durationValue that also accepts periods such as "3 months" and "3个月". It rejects "1m",
// which could mean a month or a minute.
type periodValue struct{ durationValue }

func (p *periodValue) Set(text string) error {
	now := wallclock.Now()
	end, isPeriod, err := listfile.ParsePeriod(text, now)
	switch {
	case lacksUnit(text):
		return problem.Errorf("%[1]q has no unit; write %[1]sd or %[1]sh", text)
	case !isPeriod:
		return p.durationValue.Set(text)
	}
	p.durationValue = durationValue(end.Sub(now))
	return err
}

// periodFlag adds a flag for a period.
func periodFlag(cmd *cobra.Command, name string, value time.Duration, usage string) *durationValue {
	p := &periodValue{durationValue(value)}
	cmd.Flags().Var(p, name, usage)
	return &p.durationValue
}

// durationFlag adds a duration flag that also accepts days.
func durationFlag(cmd *cobra.Command, name string, value time.Duration, usage string) *durationValue {
	d := durationValue(value)
	cmd.Flags().Var(&d, name, usage)
	return &d
}
