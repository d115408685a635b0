package keys

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// rescueOptions holds the flags of `risknet key rescue`. If the hub loses too many of its keys,
// a rescue lets the node operators approve new ones.
type rescueOptions struct {
	keys           []string
	request, agree string
	send           []string
	config         string
	yes            bool
}

type rescueJSON struct {
	File    string   `json:"file,omitempty"`
	Code    string   `json:"code"`
	Missing []string `json:"missing"`
	Size    uint64   `json:"size,omitempty"` // ledger size after the change
}

func newKeyRescueCommand() *cobra.Command {
	var o rescueOptions
	cmd := &cobra.Command{
		Use:   "rescue --key FILE… --request FILE | --agree FILE --config FILE | --send FILE…",
		Short: "Replace the hub's signing keys after too many of them were lost",
		Long: `Replaces all signing keys of the hub. Use this command if the hub has too few keys left to sign
"risknet key add". The operator of every voting node outside the hub must approve the new keys. If
these nodes are not a majority of the voting nodes, the hub's own voting nodes must approve too.

1. The hub makes new keys with "risknet key new". It then runs this command with --key and
   --request, which writes a request file. The output shows a verification code and the nodes
   that must approve.
2. The hub sends the file to the operator of each of these nodes, and reads the code to the
   operator over the telephone.
3. Each operator runs this command with --agree, and confirms that it shows the same code. The
   command signs the file with the node's own key (log_key in its configuration). The operator
   returns the file to the hub.
4. The hub submits the signed files with --key and --send. This retires all its old keys.

The request is valid for six days. The network must use protocol version 4 or later.

JSON: {"file","code","missing","size"}. "missing" lists the nodes that have not signed yet.`,
		Example: "  risknet --profile hub.yaml key rescue --key a.key --key b.key --key c.key --request rescue.json\n" +
			"  risknet key rescue --agree rescue.json --config /etc/risknet/node.yaml\n" +
			"  risknet --profile hub.yaml key rescue --key a.key --key b.key --send from-n2.json --send from-n3.json",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.keys, "key", nil, "`file` of a new signing key for the hub; repeat the flag for each key")
	flags.StringVar(&o.request, "request", "", "for the hub: write a request for the new keys to this `file`")
	flags.StringVar(&o.agree, "agree", "", "for a node's operator: approve and sign the request in this `file`")
	flags.StringArrayVar(&o.send, "send", nil,
		"for the hub: submit the signed request in this `file`; repeat the flag if operators signed separate copies")
	flags.StringVar(&o.config, "config", "node.yaml", "with --agree: configuration `file` of your node")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.MarkFlagsMutuallyExclusive("request", "agree", "send")
	cmd.MarkFlagsOneRequired("request", "agree", "send")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case o.agree != "":
			return o.signRequest(cmd)
		case o.request != "":
			return o.writeRequest(cmd)
		}
		return o.sendRequest(cmd)
	}
	return cmd
}

func (o *rescueOptions) writeRequest(cmd *cobra.Command) error {
	var keys []risk.PublicKey
	for _, file := range o.keys {
		key, err := client.PublicKeyFromPEMFile(file) // a private or a public key
		if err != nil {
			return fmt.Errorf("key: %w", err)
		}
		keys = append(keys, key)
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		rescue, err := admin.NewRescue(cmd.Context(), c, keys)
		if err != nil {
			return err
		}
		if err := writeRescue(o.request, rescue, os.O_EXCL); err != nil {
			return fmt.Errorf("request: %w", err)
		}
		return showRescue(cmd, o.request, rescue,
			i18n.Textf("Send %s to these operators, and read the code to each of them", o.request))
	})
}

func writeRescue(file string, rescue *admin.Rescue, extraFlags int) error {
	text, err := json.MarshalIndent(rescue, "", "  ")
	if err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_TRUNC|extraFlags, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	return errors.Join(err, f.Close())
}

func readRescue(file string) (*admin.Rescue, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	rescue, err := admin.ParseRescue(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	return rescue, nil
}

func showRescue(cmd *cobra.Command, file string, rescue *admin.Rescue, instruction i18n.Text) error {
	code, err := rescue.Code()
	if err != nil {
		return err
	}
	out := rescueJSON{File: file, Code: code, Missing: append([]string{}, rescue.MissingSigners()...)}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "{rescue}code: %s\n", out.Code)
		if len(out.Missing) == 0 {
			fmt.Fprintln(w, cli.Tr("All required nodes have signed. The hub can now submit the request with --send."))
			return
		}
		cli.Printf(w, "{rescue}%s: %s\n", instruction, strings.Join(out.Missing, ", "))
	})
}

func (o *rescueOptions) signRequest(cmd *cobra.Command) error {
	rescue, err := readRescue(o.agree)
	if err != nil {
		return fmt.Errorf("agree: %w", err)
	}
	config, err := config.Load(o.config)
	if err != nil {
		return err
	}
	network, err := risk.ParseHash(config.Network)
	if err != nil {
		return fmt.Errorf("network: %w", err)
	}
	key, err := identity.LoadSigningKey(config.LogKey)
	if err != nil {
		return fmt.Errorf("log_key: %w", err)
	}
	if err := rescue.Sign(config.ID, network, key); err != nil {
		return fmt.Errorf("agree: %w", err)
	}
	code, err := rescue.Code()
	if err != nil {
		return err
	}
	err = cli.Confirm(cmd, o.yes, "The hub requests %d new keys to replace all %d of its current keys. Whoever holds the new keys can act as the hub.\nCall the hub at a number that you already know, and ask for the code. Is it %s?",
		len(rescue.Keys), len(rescue.Ended), code)
	if err != nil {
		return err
	}
	if err := writeRescue(o.agree, rescue, 0); err != nil {
		return fmt.Errorf("agree: %w", err)
	}
	return showRescue(cmd, o.agree, rescue,
		i18n.Textf("Signed. Send %s back to the hub. Nodes that have not signed yet", o.agree))
}

func (o *rescueOptions) sendRequest(cmd *cobra.Command) error {
	var keys []ed25519.PrivateKey
	for _, file := range o.keys {
		key, err := client.LoadSigningKey(file)
		if err != nil {
			return fmt.Errorf("key: %w", err)
		}
		keys = append(keys, key)
	}
	rescue, err := readRescue(o.send[0])
	if err != nil {
		return fmt.Errorf("send: %w", err)
	}
	for _, file := range o.send[1:] {
		other, err := readRescue(file)
		if err == nil {
			err = rescue.MergeSignatures(other)
		}
		if err != nil {
			return fmt.Errorf("send: %s: %w", file, err)
		}
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		code, err := rescue.Code()
		if err != nil {
			return err
		}
		if done, err := rescue.Done(cmd.Context(), c); err != nil || done {
			if err != nil {
				return err
			}
			return cli.Emit(cmd, rescueJSON{Code: code, Missing: []string{}}, func(w io.Writer) {
				fmt.Fprintln(w, cli.Tr("The hub already has these keys, so there is nothing to do"))
			})
		}
		if cli.WritesDraft(cmd) {
			return o.writeDraft(cmd, c, rescue, keys)
		}
		receipt, err := rescue.Send(cmd.Context(), c, keys)
		if err != nil {
			return fmt.Errorf("send: %w", err)
		}
		return cli.Emit(cmd, rescueJSON{Code: code, Missing: []string{}, Size: receipt.Leaf + 1}, func(w io.Writer) {
			cli.Printf(w, "The hub has %d new keys, and all its old keys are retired.\nAdd the new keys to the hub's profile: one as signing_key, and any others as cosigning_keys\n", len(rescue.Keys))
		})
	})
}

// writeDraft saves the rescue command as a draft, so that the holders of the remaining new keys can
// add their signatures.
func (o *rescueOptions) writeDraft(cmd *cobra.Command, c *client.Client, rescue *admin.Rescue, keys []ed25519.PrivateKey) error {
	network, err := c.Network(cmd.Context())
	if err != nil {
		return err
	}
	var keyIDs []risk.ID
	for _, text := range rescue.Keys {
		key, err := client.ParsePublicKey(text)
		if err != nil {
			return fmt.Errorf("send: keys: %w", err)
		}
		keyIDs = append(keyIDs, key.ID())
	}
	cosigners, err := cli.ChooseCosigners(cmd, (&client.Author{Keys: keys}).KeyIDs(), keyIDs, nil, int(network.Threshold))
	if err != nil {
		return err
	}
	return rescue.Draft(cmd.Context(), c, keys, cosigners...)
}
