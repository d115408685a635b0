package keys

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

func NewEpochCommand() *cobra.Command {
	return cli.NewCommandGroup("epoch", "Rotate the token key (the secret used to hash identifiers)",
		newEpochNewCommand(),
		cli.WithDraftFlag(newEpochOpenCommand()),
		cli.WithDraftFlag(newEpochCloseCommand()),
		newEpochListCommand(),
	)
}

func addEpochNumberFlag(cmd *cobra.Command, usage string) func() (risk.Epoch, error) {
	number := cmd.Flags().Uint32("number", 0, usage)
	_ = cmd.MarkFlagRequired("number")
	return func() (risk.Epoch, error) {
		if *number == 0 {
			return 0, cli.Usagef("number: epoch numbers start at 1; see epoch list")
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
		Short: "Generate the token key for the next epoch, without activating it",
		Long: `Generate a random token key for the next epoch. A token key is the secret with which identifiers are
hashed into tokens, and an epoch is the numbered period in which one such key is used.

The command appends a line with the epoch's number and the key to FILE. FILE is normally the
token_keys file from a node's configuration.

Only one operator in the network runs this command. All other operators copy the new line to the
same file on their nodes. Send the line over a secure channel, because anyone who has the key can
guess the identifiers behind tokens.

The network starts to use the key when the hub runs "risknet epoch open". The ledger then stores
only a hash of the key. The output shows this hash as "commitment".`,
		Example: "  risknet epoch new --number 2 --append /etc/risknet/token.keys", Args: cobra.NoArgs}
	number := addEpochNumberFlag(cmd, "`number` of the new epoch: the number of the newest open epoch plus 1 (required)")
	file := cmd.Flags().String("append", "", "append the key to this `file`, which is created if it does not exist (required)")
	_ = cmd.MarkFlagRequired("append")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		epoch, err := number()
		if err != nil {
			return err
		}
		key := serving.TokenKey{Epoch: epoch}
		_, _ = rand.Read(key.Secret[:]) // never fails since Go 1.24
		if err := appendTokenKey(*file, key); err != nil {
			return problem.Errorf("append: %w", err)
		}
		out := newEpochJSON{uint32(epoch), *file, risk.CommitEpochKey(key.Secret).String()}
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "the key of epoch %d is in %s\ncommitment: %s\n", out.Number, out.File, out.Commitment)
		})
	}
	return cmd
}

// appendTokenKey adds a key by replacing the whole file atomically, so a node that is starting
// never reads a partly written file.
func appendTokenKey(file string, key serving.TokenKey) error {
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
		if slices.ContainsFunc(keys, func(k serving.TokenKey) bool { return k.Epoch == key.Epoch }) {
			return problem.Errorf("%s already contains a key for epoch %d; open that epoch, or use the next number", file, key.Epoch)
		}
	}
	if len(text) > 0 && !strings.HasSuffix(string(text), "\n") {
		text = append(text, '\n')
	}
	text = append(text, node.FormatTokenKeys([]serving.TokenKey{key})...)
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
		Short: "Start using a new token key alongside the old key, on every node",
		Long: `Start using a new token key (the secret with which identifiers are hashed) alongside the old key.
New reports then use the new key, and checks find listings that were made with either key. Only the
hub can open an epoch, and the required number of its keys (usually two) must sign.

Before you run this command, generate the key with "risknet epoch new", copy it to the token_keys
file of every node, and restart each node. Include any nodes that have joined since the key was
generated.

The command verifies that every running node has the key, but it cannot verify nodes that are down.
Once the epoch is open, a node stops if its key for that epoch is missing or different. You can
start the node again after you have given it the right key.`,
		Example: "  risknet epoch open --number 2 --token-keys /etc/risknet/token.keys --yes", Args: cobra.NoArgs}
	number := addEpochNumberFlag(cmd, "`number` of the new epoch: the number of the newest open epoch plus 1 (required)")
	file := cmd.Flags().String("token-keys", "",
		"a node's token_keys `file` that contains the new key; only a hash of the key is sent (required)")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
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
			return problem.Errorf("token-keys: %s contains no key for epoch %d; create the key with risknet epoch new", *file, epoch)
		}
		commitment := risk.CommitEpochKey(key.Secret)
		if err := verifyNodeKeys(cmd, epoch, commitment); err != nil {
			return err
		}
		cli.Note(cmd, "when an import moves a listing to the new key, payers who already passed an identity check for that listing get step_up once more")
		cli.Note(cmd, "own-list entries count as new once they move to the new key, so exceptions other than allow then stop softening them; to soften them again, remove and add the exception after the move")
		err = cli.Confirm(cmd, *yes, "Open epoch %d? Any node that lacks this epoch's key will stop.", epoch)
		if err != nil {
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
		Long: `Stop using the older of the two token keys (the secrets with which identifiers are hashed). Checks
then no longer find listings that were made only with the older key. Only the hub can close an
epoch, and the required number of its keys (usually two) must sign.

The command refuses to close the epoch while such listings are in force, and tells you about them.
To move its listings to the newer key, each institution imports them again. The listings of an
institution that has left the network cannot be moved, so the error message says when the last of
them expires.

The command also refuses while the older key is still used by protections, by links, or by
suspended, disputed or capped listings, which imports do not migrate. The error message names the
fix for each. Closing the epoch discards the record of which subjects were cleared under its key;
the command only warns about that.

Closing the epoch also ends exceptions (see "risknet override") that were made with the older key.
To keep its exceptions, each institution must first enter them again. The command asks every node,
and refuses if a node still has old exceptions or does not respond. To go ahead without a node's
response, pass the node's name with --without.

It also refuses while an institution's watches or escrows depend on a key that new listings would no
longer name. That happens at every second rotation, and "risknet inbox watch" resolves it.

To close the epoch even though listings, protections or exceptions will be lost, pass --anyway.
The next import then reports suspended, disputed and capped subjects again, without restriction.`,
		Example: "  risknet epoch close --number 1 --yes\n" +
			"  risknet epoch close --number 1 --without n4 --yes",
		Args: cobra.NoArgs,
	}
	number := addEpochNumberFlag(cmd, "`number` of the epoch to close: the older of the two open epochs (required)")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	anyway := cmd.Flags().Bool("anyway", false, "close the epoch even if checks will no longer find some listings or exceptions")
	ignoredNodes := cmd.Flags().StringArray("without", nil,
		"go ahead even if this `node` cannot be asked about its exceptions; may be repeated")
	cmd.MarkFlagsMutuallyExclusive("anyway", "without")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		epoch, err := number()
		if err != nil {
			return err
		}
		question := cli.Tr("Close epoch %d? Checks will no longer find listings that were hashed only with this epoch's key.", epoch)
		if loss := lostExceptionsText(*anyway, *ignoredNodes); loss != "" {
			question = cli.Tr("{sentences}%s %s", question, loss)
		}
		if *anyway {
			cli.Note(cmd, "warning: with --anyway, the protections of epoch %d stop working, and the next import reports its suspended, disputed, capped and cleared subjects again", epoch)
		} else {
			question = cli.Tr("{sentences}%s %s", question, cli.Tr("Subjects that were cleared under this key can then be reported again."))
		}
		err = cli.Confirm(cmd, *yes, "%s", question)
		if err != nil {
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
			if err := verifyNoListingIsLost(cmd, c, uint32(epoch)); err != nil {
				return err
			}
			return explain.VerifyNoLinkIsLost(cmd.Context(), c, network, uint32(epoch))
		}
		return changeEpoch(cmd, &risk.CloseEpoch{Epoch: epoch}, epoch, "closed", validate)
	}
	return cmd
}

func changeEpoch(
	cmd *cobra.Command, params risk.Params, epoch risk.Epoch, state string, validate func(*client.Client) error,
) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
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
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "epoch %d is %s\n", out.Number, cli.GlossedEpochStates.Text(out.State))
		})
	})
}

type epochJSON struct {
	Number    uint32 `json:"number"`
	State     string `json:"state"`
	Listings  uint64 `json:"listings"`
	Reporters int    `json:"reporters"`

	Suspended   uint64 `json:"suspended,omitempty"`
	Protections uint64 `json:"protections,omitempty"`
}

func newEpochListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the epochs, and how many listings use the token key of each epoch",
		Long: `List the epochs. An epoch is the numbered period in which one token key is used to hash
identifiers. For each epoch, the command shows how many listings in force were made with its key.
To count them, it reads all listings from the node.

Suspended listings and active protections also keep an epoch from being closed, so the command counts
them too. It does not count exceptions and own lists; "risknet epoch close" asks the nodes for those.

A closed epoch is shown only if it still has listings in force. Checks do not find those listings.`,
		Example: "  risknet epoch list", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				uses, err := c.EpochUses(cmd.Context())
				if err != nil {
					return err
				}
				protections, err := countProtections(cmd, c)
				if err != nil {
					return err
				}
				out, lines := []epochJSON{}, []table.Row{}
				for _, u := range uses {
					row := epochJSON{Number: u.Number, State: "closed", Listings: u.Listings(), Reporters: len(u.InForce)}
					row.Suspended, row.Protections = u.Suspended, protections[u.Number]
					if u.Live {
						row.State = "live"
					}
					out = append(out, row)
					lines = append(lines, table.Row{
						row.Number,
						cli.GlossedEpochStates.InLocale(row.State),
						cli.FormatCount(row.Listings),
						row.Reporters,
						cli.FormatCount(row.Suspended),
						cli.FormatCount(row.Protections),
					})
				}
				header := table.Row{
					cli.Tr("{epoch column}epoch"),
					cli.Tr("{column}state"),
					cli.Tr("{epoch column}in force"),
					cli.Tr("{epoch column}reporters"),
					cli.Tr("{epoch column}suspended"),
					cli.Tr("{epoch column}protections"),
				}
				return cli.Emit(cmd, out, func(w io.Writer) { cli.PrintTable(w, header, lines) })
			})
		}}
}

// countProtections returns the number of active protections in each epoch.
func countProtections(cmd *cobra.Command, c *client.Client) (map[uint32]uint64, error) {
	protections, err := c.Protections(cmd.Context())
	counts := map[uint32]uint64{}
	for _, p := range protections {
		if p.Active {
			counts[p.Epoch]++
		}
	}
	return counts, err
}

// verifyNoExceptionIsLost returns an error if closing the older epoch would end any exceptions. It
// also fails if a node does not answer, unless the node is in ignoredNodes.
//
// An exception is an institution's local override of the advice for an identifier. The identifier
// is stored as a token, a keyed hash. Each epoch has its own key, so the exception stops matching
// when its epoch is closed.
func verifyNoExceptionIsLost(cmd *cobra.Command, c *client.Client, ignoredNodes []string) error {
	answeringNodes, err := explain.VerifyNoExceptionIsLost(cmd.Context(), c, ignoredNodes)
	for _, name := range answeringNodes {
		cli.Note(cmd, "%s is reachable, so --without %s has no effect", name, name)
	}
	for _, name := range ignoredNodes {
		if err == nil && !slices.Contains(answeringNodes, name) {
			cli.Note(cmd, "could not query %s for its institution's exceptions. Any exceptions that were hashed only with the old key stop applying now. When the node is back, find them with risknet override list and enter them again", name)
		}
	}
	return err
}

// lostExceptionsText says which exceptions may end when an epoch is closed. The sentence is part of
// the confirmation prompt. It is empty if no exception will end.
func lostExceptionsText(acceptsLoss bool, ignoredNodes []string) string {
	switch {
	case acceptsLoss:
		return cli.Tr("Exceptions that were hashed only with this epoch's key will also stop applying.")
	case len(ignoredNodes) > 0:
		return cli.Tr("At the institution that runs %s, exceptions that were hashed only with this epoch's key will also stop applying.",
			strings.Join(ignoredNodes, ", "))
	}
	return ""
}

// verifyNoListingIsLost returns an error if listings or protections are still hashed with the epoch's key.
// Checks would no longer find them once the epoch is closed.
func verifyNoListingIsLost(cmd *cobra.Command, c *client.Client, epoch uint32) error {
	// LoadOpenings reads the hub's file of institution names.
	institutionNames, err := admin.LoadOpenings(cli.InstitutionNamesFile(cmd))
	if err != nil {
		return err
	}
	return explain.VerifyNoListingInEpoch(cmd.Context(), c, institutionNames, epoch)
}

// findTokenKey returns the key that hashes identifiers during an epoch. If there are several, it
// returns the last, as nodes do.
func findTokenKey(keys []serving.TokenKey, epoch risk.Epoch) (key serving.TokenKey, found bool) {
	for _, k := range keys {
		if k.Epoch == epoch {
			key, found = k, true
		}
	}
	return key, found
}

// verifyNodeKeys returns an error unless every running node has the epoch's key for hashing
// identifiers. commitment is the hash of the correct key. Nodes that do not answer cause only a
// warning.
func verifyNodeKeys(cmd *cobra.Command, epoch risk.Epoch, commitment risk.Hash) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		network, err := c.Network(cmd.Context())
		if err == nil {
			err = explain.VerifyEpochCanOpen(network, epoch)
		}
		if err != nil {
			return err
		}
		nodes, err := c.Status(cmd.Context())
		if err != nil {
			return err
		}
		for _, n := range nodes {
			if n.Role == "down" {
				cli.Note(cmd, "%s is down and could not be checked; it will not start without the key for epoch %d", n.Name, epoch)
			}
		}
		return explain.VerifyNodesHaveKey(nodes, epoch, commitment)
	})
}
