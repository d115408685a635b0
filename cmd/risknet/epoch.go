package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

func newEpochCommand() *cobra.Command {
	return newNoun("epoch", "Change the key that turns identifiers into tokens",
		newEpochNewCommand(), withDraft(newEpochOpenCommand()), withDraft(newEpochCloseCommand()), newEpochListCommand())
}

func epochFlag(cmd *cobra.Command) func() (risk.Epoch, error) {
	number := cmd.Flags().Uint32("number", 0, "the epoch's `number`, one above the newest (required)")
	_ = cmd.MarkFlagRequired("number")
	return func() (risk.Epoch, error) {
		if *number == 0 {
			return 0, usagef("number: epochs count from 1; see epoch list")
		}
		return risk.Epoch(*number), nil
	}
}

type newEpochJSON struct {
	Number     uint32 `json:"number"`
	File       string `json:"file"`
	Commitment string `json:"commitment"`
}

func newEpochNewCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "new --number N --append FILE",
		Short: "Make the token key of the next epoch; the network does not use it yet",
		Long: `Make a random token key, and append it to a node's token_keys file as the line "N HEX".
One operator does this for the whole network. All others copy that line in a way that
nobody else can read, because anybody with the key can guess identifiers from tokens.
Only the commitment of the key enters the ledger.`,
		Example: "  risknet epoch new --number 2 --append /etc/risknet/token.keys", Args: cobra.NoArgs}
	number := epochFlag(cmd)
	file := cmd.Flags().String("append", "", "the token keys `file`, which is created if it does not exist (required)")
	_ = cmd.MarkFlagRequired("append")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		epoch, err := number()
		if err != nil {
			return err
		}
		key := node.TokenKey{Epoch: epoch}
		_, _ = rand.Read(key.Secret[:]) // never fails since Go 1.24
		if err := appendTokenKey(*file, key); err != nil {
			return fmt.Errorf("append: %w", err)
		}
		out := newEpochJSON{uint32(epoch), *file, risk.CommitEpochKey(key.Secret).String()}
		return emit(cmd, out, func(w io.Writer) {
			fmt.Fprintf(w, "the key of epoch %d is in %s\ncommitment: %s\n", out.Number, out.File, out.Commitment)
		})
	}
	return cmd
}

// appendTokenKey adds a key by replacing the whole file. So a node that starts at the same time reads
// either the old or the new file.
func appendTokenKey(file string, key node.TokenKey) error {
	text, err := os.ReadFile(file)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	default:
		keys, err := node.LoadTokenKeys(file)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(keys, func(k node.TokenKey) bool { return k.Epoch == key.Epoch }) {
			return fmt.Errorf("%s holds a key of epoch %d already; open that one, or take the next number", file, key.Epoch)
		}
	}
	if len(text) > 0 && !strings.HasSuffix(string(text), "\n") {
		text = append(text, '\n')
	}
	text = append(text, node.FormatTokenKeys([]node.TokenKey{key})...)
	return durable.ReplaceFile(file, text)
}

type epochChangeJSON struct {
	Number uint32 `json:"number"`
	State  string `json:"state"`
	Size   uint64 `json:"size"`
}

func newEpochOpenCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "open --number N --token-keys FILE",
		Short: "Start to use a token key beside the old one, on every node",
		Long: `Start to use a token key beside the old one. Checks then ask for the tokens of both, and
new reports have tokens of the new key. This needs the hub's threshold of keys.

First copy the key to every node, and restart each node. A node stops if its token_keys
file lacks the key, or has another key with this number, and can start again when it has
the right one. The command asks the nodes that are up. A node that has joined since the
key was made needs the key, too.`,
		Example: "  risknet epoch open --number 2 --token-keys /etc/risknet/token.keys --yes", Args: cobra.NoArgs}
	number := epochFlag(cmd)
	file := cmd.Flags().String("token-keys", "", "a node's token keys `file`; only the key's commitment is sent (required)")
	yes := cmd.Flags().Bool("yes", false, "do not ask")
	_ = cmd.MarkFlagRequired("token-keys")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		epoch, err := number()
		if err != nil {
			return err
		}
		keys, err := node.LoadTokenKeys(*file)
		if err != nil {
			return err
		}
		key, found := findTokenKey(keys, epoch)
		if !found {
			return fmt.Errorf("token-keys: %s holds no key of epoch %d; make it with epoch new", *file, epoch)
		}
		commitment := risk.CommitEpochKey(key.Secret)
		if err := verifyNodeKeys(cmd, epoch, commitment); err != nil {
			return err
		}
		if err := confirm(cmd, *yes, "Open epoch %d? A node without its key stops.", epoch); err != nil {
			return err
		}
		return changeEpoch(cmd, &risk.OpenEpoch{Epoch: epoch, Commitment: commitment}, epoch, "live", nil)
	}
	return cmd
}

func newEpochCloseCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "close --number N",
		Short: "Stop using the older token key",
		Long: `Stop using the older of two token keys. Checks then no longer ask for its tokens, so
they do not find listings that have no tokens of the newer key, although these are in
force. So the command refuses while there is such a listing, and names it, unless you
add --anyway. The next import of a reporter moves its listings to the newer key. Nobody
can move the listings of an institution that has left: the refusal then says when the
last of them ends. This needs the hub's threshold of keys.

Exceptions of an institution (override) end, too, if they were not put again with the
newer key. So the command asks each node whether it has such exceptions, and refuses if
a node does not answer. --without ignores the missing answer of one node.`,
		Example: "  risknet epoch close --number 1 --yes\n" +
			"  risknet epoch close --number 1 --without n4 --yes", Args: cobra.NoArgs}
	number := epochFlag(cmd)
	yes := cmd.Flags().Bool("yes", false, "do not ask")
	anyway := cmd.Flags().Bool("anyway", false, "also if listings or exceptions are then not found any more")
	ignoredNodes := cmd.Flags().StringArray("without", nil, "do not wait for this `node` to say whether it has such exceptions; may be repeated")
	cmd.MarkFlagsMutuallyExclusive("anyway", "without")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		epoch, err := number()
		if err != nil {
			return err
		}
		if err := confirm(cmd, *yes, "Close epoch %d? Listings that have only its tokens are not found any more.%s", epoch, lostExceptionsText(*anyway, *ignoredNodes)); err != nil {
			return err
		}
		validate := func(c *client.Client) error {
			network, err := c.Network(cmd.Context())
			if err == nil {
				err = explain.VerifyEpochCanClose(network, epoch)
			}
			if err != nil || *anyway {
				return err
			}
			if err := verifyNoExceptionIsLost(cmd, c, *ignoredNodes); err != nil {
				return err
			}
			return verifyNoListingIsLost(cmd, c, uint32(epoch))
		}
		return changeEpoch(cmd, &risk.CloseEpoch{Epoch: epoch}, epoch, "closed", validate)
	}
	return cmd
}

func changeEpoch(cmd *cobra.Command, params risk.Params, epoch risk.Epoch, state string, validate func(*client.Client) error) error {
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		if validate != nil {
			if err := validate(c); err != nil {
				return err
			}
		}
		receipt, err := signer.Do(cmd.Context(), params, nil, nil)
		if err != nil {
			return err
		}
		out := epochChangeJSON{uint32(epoch), state, receipt.Leaf + 1}
		return emit(cmd, out, func(w io.Writer) { fmt.Fprintf(w, "epoch %d is %s\n", out.Number, out.State) })
	})
}

type epochJSON struct {
	Number    uint32 `json:"number"`
	State     string `json:"state"`
	Listings  uint64 `json:"listings"`
	Reporters int    `json:"reporters"`
}

func newEpochListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the token epochs, with their numbers of listings in force",
		Long: `List the token epochs, with the number of listings in force that have tokens of each.
The node reads all its listings for this. Checks find no listings with tokens of a
closed epoch.`,
		Example: "  risknet epoch list", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNode(cmd, func(c *client.Client) error {
				uses, err := c.EpochUses(cmd.Context())
				if err != nil {
					return err
				}
				out, lines := []epochJSON{}, []table.Row{}
				for _, u := range uses {
					row := epochJSON{Number: u.Number, State: "closed", Listings: u.Listings(), Reporters: len(u.InForce)}
					if u.Live {
						row.State = "live"
					}
					out = append(out, row)
					lines = append(lines, table.Row{row.Number, row.State, formatCount(row.Listings), row.Reporters})
				}
				return emit(cmd, out, func(w io.Writer) { printTable(w, table.Row{"epoch", "state", "in force", "reporters"}, lines) })
			})
		}}
}
