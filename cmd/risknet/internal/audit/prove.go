package audit

import (
	"encoding/hex"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/store/ledger"
)

type proofSummaryJSON struct {
	Size    uint64  `json:"size"`
	Root    string  `json:"root"`
	Leaf    *uint64 `json:"leaf,omitempty"`
	Command string  `json:"command,omitempty"`
	Kind    string  `json:"kind,omitempty"`
	Since   *uint64 `json:"since,omitempty"`
	File    string  `json:"file,omitempty"`
	OK      bool    `json:"ok"`
}

type proveOptions struct {
	leaf                     uint64
	since, out, fileToVerify string
	key                      string
}

func newAuditProveCommand() *cobra.Command {
	var o proveOptions
	cmd := &cobra.Command{
		Use:   "prove --leaf N [--since CHECKPOINT] --out FILE",
		Short: "Create a proof about the ledger, or verify a proof offline",
		Long: `Write a small proof file about the ledger. You can use either or both of these flags:

  --leaf N      Prove that entry number N is in the ledger. An entry is also called a leaf.
  --since FILE  Prove that no entry was changed or removed since you saved the checkpoint FILE with
                "risknet audit verify --save".

Anyone can verify the proof offline with --verify. They need only the public part of the node's
ledger signing key (--log-key). Combine --verify with --leaf or --since to make sure that the proof
is about the entry or checkpoint that you expect.`,
		Example: "  risknet --profile auditor.yaml audit prove --leaf 17 --out leaf17.json\n" +
			"  risknet --profile auditor.yaml audit prove --since march.checkpoint --out since-march.json\n" +
			"  risknet audit prove --verify leaf17.json --log-key 'risknet.example/testnet+1cfd3b72+ASnrYY…'",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.Uint64Var(&o.leaf, "leaf", 0, "number of the ledger entry (`leaf`) to prove")
	flags.StringVar(&o.since, "since", "", "prove that entries were only added since this checkpoint `file` was saved")
	flags.StringVar(&o.out, "out", "", "write the proof to this `file`")
	flags.StringVar(&o.fileToVerify, "verify", "", "verify the proof in this `file`, instead of creating a proof")
	flags.StringVar(&o.key, "log-key", "",
		"with --verify: public key of the node that signed the proof (default: \"log_key\" in the profile)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		var leaf *uint64
		if cmd.Flags().Changed("leaf") {
			leaf = &o.leaf
		}
		if o.fileToVerify != "" {
			return o.verify(cmd, leaf)
		}
		if leaf == nil && o.since == "" {
			return cli.Usagef("leaf: required; use --leaf or --since to specify what to prove")
		}
		if o.out == "" {
			return cli.Usagef("out: required; specify an output file for the proof")
		}
		return o.prove(cmd, leaf)
	}
	return cmd
}

func (o *proveOptions) prove(cmd *cobra.Command, leaf *uint64) error {
	if err := validateOutputFile("out", o.out); err != nil {
		return err
	}
	a, err := openAudit(cmd)
	if err != nil {
		return err
	}
	defer a.log.Close()
	var since []byte
	if o.since != "" {
		if since, err = o.readSince(); err != nil {
			return err
		}
	}
	data, err := audit.Prove(cmd.Context(), a.log, leaf, since)
	if err != nil {
		return err
	}
	if err := os.WriteFile(o.out, data, 0o644); err != nil {
		return fmt.Errorf("out: %w", err)
	}
	verifier, err := ledger.ParseVerifier(a.Profile.LogKey)
	if err != nil {
		return err
	}
	return printProofSummary(cmd, data, verifier, o.out)
}

func (o *proveOptions) readSince() ([]byte, error) {
	data, err := os.ReadFile(o.since)
	if err != nil {
		return nil, problem.Errorf("since: %w; specify a file written by `risknet audit verify --save`", err)
	}
	return data, nil
}

func (o *proveOptions) verify(cmd *cobra.Command, leaf *uint64) error {
	if o.out != "" {
		return cli.Usagef("out: --verify does not write a file; remove --out")
	}
	data, err := os.ReadFile(o.fileToVerify)
	if err != nil {
		return problem.Errorf("verify: %w; specify a file written by `risknet audit prove --out`", err)
	}
	keyField := "log-key"
	if o.key == "" {
		path, _ := cmd.Flags().GetString("profile")
		if path == "" {
			return cli.Usagef("log-key: required; use --log-key, or a profile that sets log_key")
		}
		profile, err := client.LoadProfile(path)
		if err != nil {
			return err
		}
		o.key, keyField = profile.LogKey, "profile: log_key"
	}
	verifier, err := ledger.ParseVerifier(o.key)
	if err != nil {
		return problem.Errorf("%s: %q is not a node's log key; use the value of \"log_key\" in the profile that created the proof", keyField, o.key)
	}
	if err := o.verifyProof(data, verifier, leaf); err != nil {
		return problem.Rename(err, "proof", "verify")
	}
	return printProofSummary(cmd, data, verifier, o.fileToVerify)
}

// verifyProof verifies a proof. It returns an error if the proof is not about the given leaf, or does not start
// at the checkpoint of --since.
func (o *proveOptions) verifyProof(data []byte, key ledger.Verifier, leaf *uint64) error {
	p, err := audit.VerifyProof(data, key)
	switch {
	case err != nil:
		return err
	case leaf != nil && p.Leaf == nil:
		return problem.Errorf("proof: you asked for leaf %d, but the proof contains no leaf", *leaf)
	case leaf != nil && p.Index != *leaf:
		return problem.Errorf("proof: the proof is for leaf %d, but you asked for leaf %d", p.Index, *leaf)
	case o.since == "":
		return nil
	}
	signedCheckpoint, err := o.readSince()
	if err != nil {
		return err
	}
	since, err := audit.OpenSavedCheckpoint(signedCheckpoint, key)
	switch {
	case err != nil:
		return fmt.Errorf("since: %w", err)
	case p.Since == nil || *p.Since != since:
		return problem.Errorf("proof: the proof does not show that the ledger extends the checkpoint (%d leaves) saved in %s", since.Size, o.since)
	}
	return nil
}

func printProofSummary(cmd *cobra.Command, data []byte, key ledger.Verifier, file string) error {
	p, err := audit.VerifyProof(data, key)
	if err != nil {
		return err
	}
	out := proofSummaryJSON{Size: p.Checkpoint.Size, Root: hex.EncodeToString(p.Checkpoint.Root[:]), File: file, OK: true}
	if p.Leaf != nil {
		line := audit.DescribeLeaf(p.Index, p.Leaf, p.Command)
		out.Leaf, out.Command, out.Kind = &p.Index, line.Command.String(), line.Kind
	}
	if p.Since != nil {
		out.Since = &p.Since.Size
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		if out.Leaf != nil {
			cli.Printf(w, "leaf %d, a %s command, is in the ledger of %d leaves with root %s\n",
				*out.Leaf, out.Kind, out.Size, out.Root)
		}
		if out.Since != nil {
			cli.Printf(w, "the ledger has %d leaves, and the first %d are unchanged since the earlier checkpoint\n", out.Size, *out.Since)
		}
	})
}
