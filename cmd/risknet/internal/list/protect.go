package list

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

func NewProtectCommand() *cobra.Command {
	return cli.NewCommandGroup("protect", "Protect important accounts and other identifiers from being blocked by reports",
		cli.WithDraftFlag(newProtectAddCommand()),
		cli.WithDraftFlag(newProtectEndCommand()),
		newProtectListCommand(),
	)
}

type addedProtectionJSON struct {
	ID        string `json:"id"`
	ExpiresAt string `json:"expires_at"`
	Size      uint64 `json:"size"`
}

func newProtectAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add --kind KIND VALUE",
		Short: "Protect an identifier on every node",
		Long: `Protects an identifier, such as a hospital's salary account, on every node. The strictest advice
that reports about it can cause is step_up (verify the person again). Only a report from an
authority can override the protection.

Only the hub can do this. The command needs the network's required number of hub signatures,
with a minimum of two. A protection expires after a year at most.`,
		Example: "  risknet --profile hub.yaml protect add --kind merchant --expires 90d --covers 'salaries of a hospital' --comment 'approved by A and B, 2026-17' acq/4711",
		Args:    cobra.ExactArgs(1),
	}
	kindName := cli.KindFlag(cmd, "kind of the identifier")
	expires := cli.PeriodFlag(cmd, "expires", 90*24*time.Hour, "how long the protection lasts, such as 90d; at most 366d")
	covers := cmd.Flags().String("covers", "", "what is protected, as free text, such as \"salaries of a hospital\"")
	comment := cmd.Flags().String("comment", "", "reason for the protection, and who approved it")
	yes := cmd.Flags().Bool("yes", false,
		"do not ask for confirmation before protecting a very broad value, such as a large IP range or a top-level domain")
	for _, name := range []string{"kind", "covers", "comment"} {
		_ = cmd.MarkFlagRequired(name)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		kind, err := cli.ParseKind(*kindName)
		if err != nil {
			return err
		}
		if subject, err := token.Normalise(kind, args[0]); err == nil && subject.Scope.Broad() {
			err := cli.Confirm(cmd, *yes,
				"%s is very broad, and reports could no longer block any subject within it. Protect all of it?", args[0])
			if err != nil {
				return err
			}
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			keys, err := c.FreshKeyring(cmd.Context())
			if err != nil {
				return err
			}
			until := wallclock.Now().Add(time.Duration(*expires))
			id, receipt, err := client.Protect(cmd.Context(), signer, keys, client.ProtectionSubject{Kind: kind, Value: args[0],
				Until: until, Covers: *covers, Comment: *comment})
			if err != nil {
				return err
			}
			out := addedProtectionJSON{id, cli.TimeText(until.UnixMilli()), receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "protection %s is valid until %s\n", out.ID, out.ExpiresAt)
			})
		})
	}
	return cmd
}

func newProtectEndCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "end ID …",
		Short:   "Remove protections before they expire",
		Example: "  risknet --profile hub.yaml protect end 57.0 --note 'no longer needed'",
		Args:    cobra.MinimumNArgs(1),
	}
	text := cmd.Flags().String("note", "", "reason for removing the protections, as free text")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ids, err := parseItemIDs(args)
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			receipt, err := client.Unprotect(cmd.Context(), signer, *text, ids...)
			if err != nil {
				return err
			}
			out := struct {
				Ended []string `json:"ended"`
				Size  uint64   `json:"size"`
			}{args, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "{protection}ended %s\n", strings.Join(args, ", "))
			})
		})
	}
	return cmd
}

type protectionJSON struct {
	ID        string `json:"id"`
	Kind      string `json:"kind"`
	Scope     string `json:"scope,omitempty"`
	Token     string `json:"token"`
	Epoch     uint32 `json:"epoch"`
	Active    bool   `json:"active"`
	Covers    string `json:"covers"`
	Comment   string `json:"comment"`
	Since     string `json:"since"`
	ExpiresAt string `json:"expires_at"`
	EndedAt   string `json:"ended_at,omitempty"`
}

func newProtectListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List all protections, including those that have ended",
		Example: "  risknet protect list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				list, err := c.Protections(cmd.Context())
				if err != nil {
					return err
				}
				out, lines := []protectionJSON{}, []table.Row{}
				for _, p := range list {
					row := protectionJSON{ID: p.Id, Kind: p.Kind, Token: fmt.Sprintf("%x", p.Token), Epoch: p.Epoch, Active: p.Active, Covers: p.Covers,
						Comment: p.Comment, Since: cli.TimeText(p.SinceMs), ExpiresAt: cli.TimeText(p.ExpiresAtMs), EndedAt: cli.TimeText(p.EndedAtMs)}
					if s := p.GetScope(); s.GetFamily() != 0 {
						row.Scope = risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)}.String()
					}
					out = append(out, row)
					lines = append(lines, table.Row{
						row.ID,
						cli.GlossedKind(row.Kind),
						row.Token,
						row.Epoch,
						cli.ProtectionActiveNames.Translate(strconv.FormatBool(row.Active)),
						row.Covers,
						row.Comment,
						row.ExpiresAt,
					})
				}
				return cli.Emit(cmd, out, func(w io.Writer) {
					cli.PrintTable(w, cli.Columns("id", "kind", "token", "epoch", "active", "covers", "comment", "expires"), lines)
				})
			})
		},
	}
}
