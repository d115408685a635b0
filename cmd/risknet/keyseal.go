package main

import (
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

type sealingKeyJSON struct {
	File   string `json:"file"`
	Public string `json:"public"`
	Size   uint64 `json:"size"` // ledger size after the change
}

func newKeySealCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "seal --out FILE", Short: "Make and publish your institution's encryption key for complaint texts",
		Long: `Make an encryption key for your institution. Other institutions use this key to encrypt the
complaint texts that you may read. The private key is written to FILE and stays on this machine.
The public key is published to the network, and replaces your previous encryption key.

Afterwards, add FILE as the first entry of sealing_keys in your profile. Complaints that are open
now can be decrypted only with your older keys, so keep those keys in the list until the complaints
have ended.

An auditor that makes an encryption key can read all later complaints, with their answers and
decisions. Every institution gets a message in its inbox about the auditor's new key.`,
		Example: "  risknet --profile member.yaml key seal --out acme.seal", Args: cobra.NoArgs}
	file := cmd.Flags().String("out", "", "write the private key to this `file` (required)")
	_ = cmd.MarkFlagRequired("out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			public, err := client.NewSealingKey(*file)
			if err != nil {
				return fmt.Errorf("out: %w", err)
			}
			receipt, err := signer.Do(cmd.Context(), &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
			if err != nil {
				return problem.Errorf("%w\nthe key file %s was written, but is not in use; remove it", err, *file)
			}
			return cli.Emit(cmd, sealingKeyJSON{*file, fmt.Sprintf("%x", public), receipt.Leaf + 1}, func(w io.Writer) {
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
