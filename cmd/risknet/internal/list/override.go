package list

import (
	"fmt"
	"io"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func NewOverrideCommand() *cobra.Command {
	return cli.NewCommandGroup("override", "Manage exceptions: your own advice for an identifier, on your nodes only",
		newOverridePutCommand(),
		newOverrideRemoveCommand(),
		newOverrideListCommand(),
	)
}

type overrideJSON struct {
	Kind        string   `json:"kind"`
	Tokens      []string `json:"tokens"`
	Advice      string   `json:"advice"`
	ExpiresAt   string   `json:"expires_at"`
	ChangedAt   string   `json:"changed_at,omitempty"`
	Certificate string   `json:"certificate,omitempty"`
	Person      string   `json:"person,omitempty"`
	Comment     string   `json:"comment"`
	Scope       string   `json:"scope,omitempty"`
	Reporter    string   `json:"reporter,omitempty"` // reporter of the associated listing
	// EpochClosed reports that the exception has no effect any more. Its identifier was hashed with a
	// key that the hub has since taken out of use.
	EpochClosed bool `json:"epoch_closed,omitempty"`
	// ListingWithdrawnAt is set if the exception allows a subject whose listing has been withdrawn.
	ListingWithdrawnAt string `json:"listing_taken_back_at,omitempty"`

	author string // for a person
}

// maxComparedOverrides limits how many exceptions markUnneededOverrides checks for withdrawn listings.
const maxComparedOverrides = 200

// markUnneededOverrides marks each "allow" exception whose subject's listing has been withdrawn.
func markUnneededOverrides(cmd *cobra.Command, c *client.Client, list []*apiv1.Override, out []overrideJSON) error {
	comparedCount, unneeded := 0, 0
	for i, o := range list {
		if o.Advice != risk.Allow.String() || out[i].EpochClosed {
			continue
		}
		if comparedCount == maxComparedOverrides {
			cli.Note(cmd, "only the first %d \"allow\" exceptions were checked for withdrawn listings", comparedCount)
			break
		}
		comparedCount++
		var tokens []*apiv1.AskedToken
		for _, t := range o.Tokens {
			tokens = append(tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
		}
		listings, err := c.ListingsOf(cmd.Context(), o.Kind, tokens)
		if err != nil {
			return err
		}
		if at := client.LastWithdrawalTime(listings); at > 0 {
			out[i].ListingWithdrawnAt = cli.TimeText(at)
			unneeded++
		}
	}
	if unneeded > 0 {
		cli.Note(cmd, "%s with the advice \"allow\" may no longer be needed because the listing was lifted or undone; to remove an exception, use risknet override remove",
			i18n.Count(unneeded, "exception"))
	}
	return nil
}

// emitOverrides prints the institution's exceptions. For a person, result comes first, unless it is empty.
func emitOverrides(cmd *cobra.Command, c *client.Client, list []*apiv1.Override, result string) error {
	network, err := c.Network(cmd.Context())
	if err != nil {
		return err
	}
	out := []overrideJSON{}
	ended := 0
	for _, o := range list {
		row := overrideJSON{
			Kind:      o.Kind,
			Tokens:    []string{},
			Advice:    o.Advice,
			ExpiresAt: cli.TimeText(o.ExpiresAtMs),
			Comment:   o.Comment,
			Reporter:  o.Reporter,
		}
		if origin := o.Origin; origin != nil {
			row.ChangedAt = cli.TimeText(origin.AtMs)
			row.Certificate, row.Person, row.author = origin.Certificate, origin.Person, origin.Author()
		}
		if o.Scope != nil {
			row.Scope = risk.Scope{Family: risk.Family(o.Scope.Family), Length: uint8(o.Scope.Length)}.String()
		}
		for _, t := range o.Tokens {
			row.Tokens = append(row.Tokens, fmt.Sprintf("%x", t.Token))
		}
		row.EpochClosed = client.HasEndedWithEpoch(o, network.Epochs)
		if row.EpochClosed {
			ended++
		}
		out = append(out, row)
	}
	if ended > 0 {
		cli.Note(cmd, "%s stopped working because the hub closed a token key. Add each one again with risknet override put, then run risknet override remove --closed",
			i18n.Count(ended, "exception"))
	}
	if err := markUnneededOverrides(cmd, c, list, out); err != nil { // not fatal: the exceptions can still be printed
		cli.Note(cmd, "failed to check some exceptions for withdrawn listings: %v", err)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		if result != "" {
			fmt.Fprintln(w, result)
		}
		printOverrides(w, out)
	})
}

func printOverrides(w io.Writer, list []overrideJSON) {
	if len(list) == 0 {
		fmt.Fprintln(w, cli.Tr("your institution has no exceptions"))
		return
	}
	var lines []table.Row
	for _, o := range list {
		advice := cli.AdviceText(o.Advice)
		switch {
		case o.EpochClosed:
			advice = cli.Tr("no effect (was %s)", cli.GlossedAction(o.Advice))
		case o.ListingWithdrawnAt != "":
			advice = cli.Tr("%s (listing lifted or undone)", advice)
		}
		lines = append(lines, table.Row{
			cli.GlossedKind(o.Kind), o.Tokens[:min(1, len(o.Tokens))], advice, o.ExpiresAt, o.Comment, o.author, o.ChangedAt,
		})
	}
	cli.PrintTable(w, cli.Columns("kind", "token", "advice", "expires", "comment", "by", "time"), lines)
}

func newOverridePutCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "put --kind KIND --advice ADVICE VALUE",
		Aliases: []string{"add"},
		Short:   "Add an exception: your own advice for an identifier, for a limited time",
		Long: `Adds an exception, which makes your institution's nodes give the advice that you choose for one
identifier, for a limited time. An exception for an IP range or a domain applies to every
address or name within it.

After a new report or a new entry in one of your own lists, an exception other than allow can only
make the advice stricter, even if you renew it. To replace that evidence too, remove the exception and
add it again. The exception from --decision also yields to such evidence.

Any other allow exception yields only to a later block of your own. Each later report raises a task
in your inbox.

All nodes of your institution receive the exception within seconds. A node that is down receives
it when it comes back. Other institutions never receive it.`,
		Example: "  risknet override put --kind ip --advice allow --expires 24h --comment 'our own office' 203.0.113.9\n" +
			"  risknet override put --kind ip --advice deny --expires 30d --comment 'fraud ring, case 17' 198.51.100.0/24",
	}
	kindName := cli.KindFlag(cmd, "kind of the identifier")
	adviceName := cmd.Flags().String("advice", "",
		"advice to give: allow, observe, step_up, limit, delay_settlement, hold_funds or deny")
	expires := cli.PeriodFlag(cmd, "expires", 0,
		"how long the exception lasts, such as 30d (default: 24h for allow and observe, otherwise 180d)")
	cmd.Flags().Lookup("expires").DefValue = "0" // or the help would show "0s" as the default
	comment := cmd.Flags().String("comment", "", "reason for the exception; it is shown in decisions")
	person := cmd.Flags().String("by", "", "your name; the node stores it beside the name in your certificate")
	allowBroad := cmd.Flags().Bool("anybody", false, "also accept very broad values, such as qq.com or 0.0.0.0/0")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	_ = cmd.MarkFlagRequired("kind")
	_ = cmd.MarkFlagRequired("advice")
	_ = cmd.MarkFlagRequired("comment")
	decisionID := addDecisionFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *decisionID != "" {
			return releaseParties(cmd, *decisionID, *adviceName, *comment, *person)
		}
		kind, err := cli.ParseKind(*kindName)
		if err != nil {
			return err
		}
		advice, err := risk.ParseAdvice(*adviceName)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		exception := client.Exception{Kind: kind, Value: args[0], Advice: advice, Comment: *comment, Anybody: *allowBroad}
		switch {
		case !cmd.Flags().Changed("expires"):
			exception.Until = usecase.DefaultExceptionEnd(advice, 24*time.Hour)
		case *expires <= 0:
			return cli.Usagef("expires: the duration must be positive, such as 30d; exceptions cannot be permanent")
		default:
			exception.Until = wallclock.Now().Add(time.Duration(*expires))
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			plan, err := usecase.PutException{Exception: exception}.Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			shared.NoteWarnings(cmd, plan.Warnings)
			if err := cli.Confirm(cmd, !plan.NeedsConfirmation || !isAttended(*yes), "Replace the exception?"); err != nil {
				return err
			}
			list, err := plan.Apply(client.WithPerson(cmd.Context(), *person), c)
			if err != nil {
				return err
			}
			return emitOverrides(cmd, c, list, "")
		})
	}
	return cmd
}

func newOverrideRemoveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove {--kind KIND VALUE | --closed}",
		Short: "Remove an exception early",
		Long: `Removes the exception for an identifier before it expires.

Identifiers are hashed with a token key, which the hub can rotate (see "risknet epoch"). When the
hub closes an old key, the exceptions made with that key stop working. --closed removes them. It
shows them and asks for confirmation first, because their comments are not stored anywhere else. If
you still need one of these exceptions, add it again with "risknet override put".`,
		Example: "  risknet override remove --kind ip 203.0.113.9\n" +
			"  risknet override remove --closed --yes",
	}
	kindName := cli.KindFlag(cmd, "kind of the identifier")
	closed := cmd.Flags().Bool("closed", false, "remove all exceptions that stopped working because their token key was closed")
	yes := cmd.Flags().Bool("yes", false, "with --closed: do not ask for confirmation")
	cmd.MarkFlagsMutuallyExclusive("kind", "closed")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if *closed {
			return cobra.NoArgs(cmd, args)
		}
		return cobra.ExactArgs(1)(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *closed {
			return removeOverridesOfClosedEpochs(cmd, *yes)
		}
		kind, err := cli.ParseKind(*kindName)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			list, ended, err := c.EndOverride(cmd.Context(), kind, args[0])
			if err != nil {
				return err
			}
			if !ended {
				return problem.Errorf("%s: your institution has no exception in force for this value; see risknet override list, and enter the identifier or range exactly as it was added", kind)
			}
			return emitOverrides(cmd, c, list, cli.Tr("the exception was removed"))
		})
	}
	return cmd
}

// removeOverridesOfClosedEpochs removes the exceptions whose token key has been closed.
func removeOverridesOfClosedEpochs(cmd *cobra.Command, yes bool) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		ended, err := c.EndedOverrides(cmd.Context())
		if err != nil {
			return err
		}
		for _, o := range ended {
			cli.Note(cmd, "no longer in effect: %s %x (advice %s, expiry %s): %s",
				o.Kind, o.Tokens[0].Token, o.Advice, cli.TimeText(o.ExpiresAtMs), textform.OneLine(o.Comment))
		}
		if len(ended) > 0 {
			err := cli.Confirm(cmd, yes, "Remove %s? Exceptions that you have not added again will be lost.",
				i18n.Count(len(ended), "exception"))
			if err != nil {
				return err
			}
		}
		removed, err := c.RemoveOverrides(cmd.Context(), ended)
		if err != nil {
			return err
		}
		cli.Note(cmd, "{exceptions}removed: %s", i18n.Count(removed, "exception"))
		list, err := c.Overrides(cmd.Context())
		if err != nil {
			return err
		}
		return emitOverrides(cmd, c, list, "")
	})
}

func newOverrideListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the exceptions of your institution",
		Example: "  risknet override list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				list, err := c.Overrides(cmd.Context())
				if err != nil {
					return err
				}
				noteOwnLists(cmd, c)
				return emitOverrides(cmd, c, list, "")
			})
		},
	}
}
