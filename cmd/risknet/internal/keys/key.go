// Package keys has the commands about keys and signatures: "risknet key", "ca", "epoch", "draft" and
// "sign".
package keys

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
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
	"github.com/risknet/risknet/risk"
)

func NewKeyCommand() *cobra.Command {
	return cli.NewCommandGroup("key", "Generate, add and retire an institution's signing keys",
		newKeyNewCommand(),
		newKeyShowCommand(),
		newKeyProtectCommand(),
		cli.WithDraftFlag(newKeyAddCommand()),
		cli.WithDraftFlag(newKeyRetireCommand()),
		newKeyListCommand(),
		cli.WithDraftFlag(newKeyRescueCommand()),
		newKeySealCommand(),
	)
}

type keyFileJSON struct {
	File       string `json:"file"`
	PublicFile string `json:"public_file,omitempty"`
	Public     string `json:"public"`
	ID         string `json:"id"`
}

func newKeyNewCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "new --out FILE",
		Short: "Generate a signing key on this machine, without registering it with the network",
		Long: `Generate an Ed25519 signing key, and write it to two files.

FILE contains the private key (PEM, mode 0600). Keep this file on this machine.

FILE.pub contains the public key. The network accepts the key's signatures only after this file has
been registered. Register it with "risknet key add". If your institution is still applying, give
the file to the hub.`,
		Example: "  risknet key new --out acme-2027.key", Args: cobra.NoArgs}
	file := cmd.Flags().String("out", "", "write the private key to this `file` (required)")
	_ = cmd.MarkFlagRequired("out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		public, err := client.NewSigningKey(*file)
		if err != nil {
			return fmt.Errorf("out: %w", err)
		}
		out := keyFileJSON{*file, *file + ".pub", fmt.Sprintf("%x", public.Bytes), public.ID().String()}
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "created %s (secret) and %s\nid:     %s\npublic: %s\n", out.File, out.PublicFile, out.ID, out.Public)
		})
	}
	return cmd
}

func newKeyShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show FILE",
		Short:   "Show the key id and the public key from a key file (private or public)",
		Example: "  risknet key show acme-2027.key", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			public, err := client.PublicKeyFromPEMFile(args[0])
			if err != nil {
				return fmt.Errorf("FILE: %w", err)
			}
			out := keyFileJSON{File: args[0], Public: fmt.Sprintf("%x", public.Bytes), ID: public.ID().String()}
			return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "id:     %s\npublic: %s\n", out.ID, out.Public) })
		}}
}

type keyChangeJSON struct {
	Reporter string `json:"reporter"`
	ID       string `json:"id"`
	Size     uint64 `json:"size"` // number of ledger entries after the change
}

// addReporterIDFlag adds the flag --reporter, which selects an institution by its name or its
// pseudonym. It returns a resolver for the flag, which defaults to ownID, the user's own institution.
func addReporterIDFlag(cmd *cobra.Command) func(risk.ID) (risk.ID, error) {
	text := cmd.Flags().String("reporter", "", "the `institution`, given as a name or a reporter id (default: your own institution)")
	return func(ownID risk.ID) (risk.ID, error) {
		if *text == "" {
			return ownID, nil
		}
		if id, err := risk.ParseID(*text); err == nil {
			return id, nil
		}
		var reporter string
		err := cli.WithNode(cmd, func(c *client.Client) (err error) {
			reporter, err = shared.ResolveReporterID(cmd, c, *text)
			return err
		})
		if err != nil {
			return risk.ID{}, err
		}
		return risk.ParseID(reporter)
	}
}

func newKeyAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add --key FILE | --public HEX",
		Short: "Register an additional signing key for an institution",
		Long: `Register an additional signing key for an institution. Its existing keys stay valid.

An institution normally adds a key itself, and signs this command with one of its existing keys.
If it has no key left, the hub can add a key for it with --reporter.

When the hub adds a key, for itself or for another institution, the command must be signed with the
required number of hub keys (usually two). Either list the other hub keys under cosigning_keys in
the profile, or use --draft to collect signatures from the key holders.`,
		Example: "  risknet key add --key acme-2027.key\n  risknet key add --reporter 5a386e6b68a2007898b5d3ce4845ae65 --key acme-2027.key.pub",
		Args:    cobra.NoArgs}
	file := cmd.Flags().String("key", "", "PEM `file` of the new key; only the public key is sent")
	hex := cmd.Flags().String("public", "", "the new public key, 64 `hex` digits")
	resolveReporter := addReporterIDFlag(cmd)
	cmd.MarkFlagsMutuallyExclusive("key", "public")
	cmd.MarkFlagsOneRequired("key", "public")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		key, err := readPublicKey(*file, *hex)
		if err != nil {
			return err
		}
		return changeKeys(cmd, resolveReporter, func(reporterID risk.ID) (risk.Params, keyChangeJSON, i18n.Text) {
			result := i18n.Textf("key %s of %s can now sign commands", key.ID(), reporterID)
			return &risk.AddKey{Reporter: reporterID, Key: key}, keyChangeJSON{ID: key.ID().String()}, result
		})
	}
	return cmd
}

func readPublicKey(file, hex string) (risk.PublicKey, error) {
	if file != "" {
		key, err := client.PublicKeyFromPEMFile(file)
		if err != nil {
			return key, fmt.Errorf("key: %w", err)
		}
		return key, nil
	}
	key, err := client.ParsePublicKey(hex)
	if err != nil {
		return key, cli.Usagef("public: %v", err)
	}
	return key, nil
}

func newKeyRetireCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "retire --id KEYID",
		Short: "Retire a signing key, so that the network no longer accepts it",
		Long: `Retire a signing key, so that the network no longer accepts its signatures. This takes effect at
once, unless you pass --after. Commands that the key signed earlier stay valid. A retired key can
never be used again.

The hub can retire a key of another institution, for example after a theft. One hub key is enough
to sign that command. Retiring one of the hub's own keys requires the full number of hub signatures
(usually two).

Retiring a key does not revoke its holder's certificate. If the holder has left, also run "risknet
ca revoke". With --draft, the key being retired is never the default cosigner.`,
		Example: "  risknet key retire --id 8f0c2a6be1f94c5d8f0c2a6be1f94c5d\n  risknet key retire --id 8f0c2a6be1f94c5d8f0c2a6be1f94c5d --after 7d",
		Args:    cobra.NoArgs}
	idText := cmd.Flags().String("id", "", "the key's `id`, as shown by \"risknet key list\" (required)")
	after := cli.PeriodFlag(cmd, "after", 0, "retire the key after this delay, such as 7d, instead of at once")
	resolveReporter := addReporterIDFlag(cmd)
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation before retiring the institution's last key")
	_ = cmd.MarkFlagRequired("id")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		id, err := risk.ParseID(*idText)
		if err != nil {
			return cli.Usagef("id: %v; see key list", err)
		}
		if *after < 0 {
			return cli.Usagef("after: the delay must not be negative; omit --after to retire the key at once")
		}
		retireAt := int64(0)
		if *after > 0 {
			retireAt = wallclock.Now().Add(time.Duration(*after)).UnixMilli()
		}
		if err := confirmIfLastKey(cmd, *yes, resolveReporter, id); err != nil {
			return err
		}
		cli.ExcludeCosigner(cmd, id) // its holder may have left, or be a thief
		err = changeKeys(cmd, resolveReporter, func(reporterID risk.ID) (risk.Params, keyChangeJSON, i18n.Text) {
			result := i18n.Textf("key %s of %s is retired", id, reporterID)
			if retireAt != 0 {
				result = i18n.Textf("key %s of %s is retired as of %s", id, reporterID, cli.TimeText(retireAt))
			}
			return &risk.RetireKey{Reporter: reporterID, Key: id, At: retireAt}, keyChangeJSON{ID: id.String()}, result
		})
		if _, isDrafted := errors.AsType[*client.AddedToDraftError](err); err == nil || isDrafted {
			cli.Note(cmd, "next: if the key's holder has left or the key was stolen, the hub must also revoke the holder's certificate, "+
				"which can still read from the network: risknet ca revoke --certificate FILE")
		}
		return err
	}
	return cmd
}

// confirmIfLastKey asks for confirmation if the institution has no active key other than id. After
// retiring that key, the institution could no longer sign any command.
func confirmIfLastKey(cmd *cobra.Command, yes bool, resolveReporter func(risk.ID) (risk.ID, error), id risk.ID) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		ownID, _ := risk.ParseID(c.Profile().Reporter)
		reporterID, err := resolveReporter(ownID)
		if err != nil {
			return err
		}
		keys, err := c.AuthorKeys(cmd.Context(), reporterID)
		if err != nil {
			return err
		}
		for _, k := range keys {
			if k.Id != id.String() && keyState(k) == "active" {
				return nil
			}
		}
		return cli.Confirm(cmd, yes, "This is the last key of %s. The institution will be unable to sign commands until the hub adds a new key (key add --reporter). Retire the key?", reporterID)
	})
}

// changeKeys signs and sends a command that changes an institution's keys, and prints the result.
// buildChange receives the institution's id. It returns the command's parameters, the JSON output,
// and a sentence for the text output.
func changeKeys(cmd *cobra.Command, resolveReporter func(risk.ID) (risk.ID, error),
	buildChange func(risk.ID) (risk.Params, keyChangeJSON, i18n.Text)) error {
	return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
		reporterID, err := resolveReporter(signer.Reporter)
		if err != nil {
			return err
		}
		params, out, result := buildChange(reporterID)
		receipt, err := signer.Do(cmd.Context(), params, nil, nil)
		if err != nil {
			return err
		}
		out.Reporter = reporterID.String()
		out.Size = receipt.Leaf + 1
		return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "%s\n", result) })
	})
}

type keyJSON struct {
	ID        string `json:"id"`
	State     string `json:"state"`
	Public    string `json:"public"`
	From      string `json:"from"`
	RetiredAt string `json:"retired_at"`
	Name      string `json:"name,omitempty"` // of its .pub file next to the profile
}

func newKeyListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List an institution's keys, including retired ones",
		Example: "  risknet key list\n  risknet key list --reporter 5a386e6b68a2007898b5d3ce4845ae65 -o json",
		Args:    cobra.NoArgs,
	}
	resolveReporter := addReporterIDFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			ownID, _ := risk.ParseID(c.Profile().Reporter)
			reporterID, err := resolveReporter(ownID)
			if err != nil {
				return err
			}
			if reporterID.IsZero() {
				return cli.Usagef("reporter: required, because the profile has no reporter id; specify an institution with --reporter")
			}
			keys, err := c.AuthorKeys(cmd.Context(), reporterID)
			if err != nil {
				return err
			}
			out, lines := []keyJSON{}, []table.Row{}
			names := shared.KeyNames(cmd)
			for _, k := range keys {
				id, _ := risk.ParseID(k.Id) // an invalid id has no name
				row := keyJSON{k.Id, keyState(k), fmt.Sprintf("%x", k.Public), cli.TimeText(k.FromMs), cli.TimeText(k.RetiredAtMs), names[id]}
				out = append(out, row)
				lines = append(lines, table.Row{row.ID, cli.SigningKeyStates.Label(row.State), row.From, row.RetiredAt, textform.OneLine(row.Name)})
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.PrintTable(w, append(cli.Columns("id", "state"), cli.Tr("{key}from"), cli.Tr("{key}retired"), cli.Tr("{key}name")), lines)
			})
		})
	}
	return cmd
}

// keyState returns "retired" once the key's retirement time has passed, and "active" otherwise.
func keyState(k *apiv1.AuthorKey) string {
	if k.RetiredAtMs != 0 && k.RetiredAtMs <= wallclock.Now().UnixMilli() {
		return "retired"
	}
	return "active"
}

type sealingKeyJSON struct {
	File   string `json:"file"`
	Public string `json:"public"`
	Size   uint64 `json:"size"` // ledger size after the change
}

func newKeySealCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "seal --out FILE",
		Short: "Generate and publish your institution's encryption key for complaint texts",
		Long: `Generate an encryption key for your institution. Other institutions use this key to encrypt the
complaint texts that you may read. The private key is written to FILE and stays on this machine. The
public key is published to the network, and replaces your previous encryption key.

Afterward, add FILE as the first entry of sealing_keys in your profile. Complaints that are open now
can be decrypted only with your older keys, so keep those keys in the list until the complaints are
closed.

"risknet network new" and a member's "risknet institution join" normally create the first key, as
INSTITUTION.sealing-key in the profile's directory. A profile uses a file of that name even if
sealing_keys does not list it.

An institution has one current key, which colleagues share. If your profile lacks that key, the
command warns before it replaces the key, and asks for confirmation at a terminal.

An auditor that generates an encryption key can read all later complaints, with their responses and
decisions. Every institution gets a message in its inbox about the auditor's new key.`,
		Example: "  risknet --profile member.yaml key seal --out acme.seal",
		Args:    cobra.NoArgs,
	}
	file := cmd.Flags().String("out", "", "write the private key to this `file` (required)")
	_ = cmd.MarkFlagRequired("out")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			if err := confirmSealingKeyReplacement(cmd, c, signer.Reporter, *yes); err != nil {
				return err
			}
			public, err := client.NewSealingKey(*file)
			if err != nil {
				return fmt.Errorf("out: %w", err)
			}
			receipt, err := signer.Do(cmd.Context(), &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
			if err != nil {
				return problem.Errorf("%w\nthe key file %s was written, but is not in use; remove it", err, *file)
			}
			return cli.Emit(cmd, sealingKeyJSON{*file, fmt.Sprintf("%x", public), receipt.Leaf + 1}, func(w io.Writer) {
				if profileFindsSealingKey(cmd, public) {
					cli.Printf(w, "other institutions now encrypt texts for you with the key in %s\nyour profile already uses this file\n", *file)
					return
				}
				keyPath := *file
				if path, err := filepath.Abs(*file); err == nil { // a profile resolves relative paths against its own directory
					keyPath = path
				}
				cli.Printf(w, "other institutions now encrypt texts for you with the key in %s\nadd this key to your profile, ahead of any older keys: sealing_keys: [%s]\n", *file, keyPath)
			})
		})
	}
	return cmd
}

// profileFindsSealingKey reloads the profile, which may find a new key file by its name.
func profileFindsSealingKey(cmd *cobra.Command, public []byte) bool {
	path, _ := cmd.Flags().GetString("profile")
	profile, err := client.LoadProfile(path)
	return err == nil && profile.HasSealingKey(public)
}

// confirmSealingKeyReplacement warns if the institution already has a sealing key. If the profile lacks
// that key, it is probably a colleague's, so a person at a terminal must also confirm.
func confirmSealingKeyReplacement(cmd *cobra.Command, c *client.Client, reporter risk.ID, yes bool) error {
	published, _, err := c.SealingKeys(cmd.Context())
	if err != nil {
		return err
	}
	current := published[reporter.String()]
	switch {
	case current == nil:
		return nil
	case c.Profile().HasSealingKey(current):
		cli.Note(cmd, "the new key replaces your institution's current sealing key; give the new file to every colleague who reads complaints or reports")
		return nil
	}
	cli.Note(cmd, "warning: your institution already has a sealing key, and this profile lacks it. A new key replaces it: "+
		"you cannot read earlier complaints and closed days, and your colleagues cannot read later ones. "+
		"Unless the current key is lost, get its file from a colleague and add it to sealing_keys instead")
	return cli.Confirm(cmd, yes || !cli.IsTerminal(os.Stdin), "Replace the sealing key?")
}
