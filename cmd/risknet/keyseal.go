package main

import (
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

type sealingKeyJSON struct {
	File   string `json:"file"`
	Public string `json:"public"`
	Size   uint64 `json:"size"` // ledger size after the change
}

func newKeySealCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "seal --out FILE", Short: "Make the key with which others encrypt texts for your institution",
		Long: `Make the key with which others encrypt the texts of complaints for your institution. FILE has
the private key and stays here. The network gets the public key, which replaces an older one.

Put FILE first in sealing_keys of the profile. Keep older keys there until the complaints that
are open now have ended, because nothing else decrypts their texts.

If an auditor makes such a key, it can read all later complaints, answers and decisions. The inbox
of every institution says that the key is new.`,
		Example: "  risknet --profile member.yaml key seal --out acme.seal", Args: cobra.NoArgs}
	file := cmd.Flags().String("out", "", "the `file` to write (required)")
	_ = cmd.MarkFlagRequired("out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			public, err := client.NewSealingKey(*file)
			if err != nil {
				return fmt.Errorf("out: %w", err)
			}
			receipt, err := signer.Do(cmd.Context(), &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
			if err != nil {
				return fmt.Errorf("%w\n%s is written and not in use; remove it", err, *file)
			}
			return emit(cmd, sealingKeyJSON{*file, fmt.Sprintf("%x", public), receipt.Leaf + 1}, func(w io.Writer) {
				keyPath := *file
				if path, err := filepath.Abs(*file); err == nil { // a relative path would be resolved against the profile
					keyPath = path
				}
				fmt.Fprintf(w, "others now encrypt texts for you with the key in %s\nadd it to your profile, before older ones: sealing_keys: [%s]\n", *file, keyPath)
			})
		})
	}
	return cmd
}
