package main

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

type stageJSON struct {
	Reporter string `json:"reporter"`
	Stage    string `json:"stage"`
	Size     uint64 `json:"size"`
}

type advanceOptions struct {
	reporter, to, comment, proof string
	node, salt                   string
	purposes                     []string
}

func newInstitutionAdvanceCommand() *cobra.Command {
	var o advanceOptions
	cmd := &cobra.Command{Use: "advance --reporter ID --to STAGE", Short: "Move an institution to another stage",
		Long: `Moves an institution to its next stage: applied, vetted (机构准入), sandbox (联调测试), shadow
(生产验证), signed (协议签约), live. A live institution can be quarantined, and made live again. An
institution can also be suspended and then exited. From exited it can never return.

For shadow, give the report of a conformance run that the institution's node has passed. For signed,
name the purposes; the command first compares the root of that node with the hub's. The salt proves
that the node belongs to the institution. The stages signed, live, suspended and exited need the
hub's threshold of keys.

JSON: {"reporter","stage","size"}; the new stage is visible from size on.`,
		Example: "  risknet --profile hub.yaml institution advance --reporter 1cf7… --to vetted --comment 'file 2026/17'\n" +
			"  risknet --profile hub.yaml institution advance --reporter 1cf7… --to shadow --node n4 --salt 5f0c… --proof conformance.json\n" +
			"  risknet --profile hub.yaml institution advance --reporter 1cf7… --to signed --node n4 --salt 5f0c… --purposes transaction_screening",
		Args: cobra.NoArgs}
	flags := cmd.Flags()
	flags.StringVar(&o.reporter, "reporter", "", "the institution's reporting `id` (required)")
	flags.StringVar(&o.to, "to", "", "the `stage` (required)")
	flags.StringVar(&o.comment, "comment", "", "one line for the ledger")
	flags.StringVar(&o.proof, "proof", "", "report `file` of institution conformance; needed for shadow")
	flags.StringVar(&o.node, "node", "", "`name` of the institution's own node; needed for shadow and signed")
	flags.StringVar(&o.salt, "salt", "", "salt from institution apply --send, in `hex`, which proves that the node belongs to the institution; needed for shadow and signed")
	flags.StringSliceVar(&o.purposes, "purposes", nil, "purposes for which it may use shared data: onboarding, transaction_screening, aml, investigation; needed for signed")
	_ = cmd.MarkFlagRequired("reporter")
	_ = cmd.MarkFlagRequired("to")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.to == risk.StageExited.String() && o.proof == "" && o.node == "" && len(o.purposes) == 0 {
			return o.exit(cmd)
		}
		if err := o.confirmSuspension(cmd); err != nil {
			return err
		}
		if err := o.advance(cmd); err != nil || o.to != risk.StageSuspended.String() {
			return err
		}
		return o.listOrRevokePermits(cmd, false)
	}
	return cmd
}

func (o *advanceOptions) advance(cmd *cobra.Command) error {
	params := &risk.ChangeStage{Comment: o.comment}
	var err error
	if params.Reporter, err = risk.ParseID(o.reporter); err != nil {
		return usagef("reporter: %v; see institution list", err)
	}
	if params.To, err = risk.ParseStage(o.to); err != nil {
		return usagef("to: %v", err)
	}
	if params.Purposes, err = client.ParsePurposes(o.purposes); err != nil {
		return usagef("purposes: %v", err)
	}
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		if o.proof != "" || o.node != "" {
			if err := o.inspectNode(cmd, c, params); err != nil {
				return err
			}
		}
		receipt, err := signer.Do(cmd.Context(), params, nil, nil)
		if err != nil {
			return err
		}
		out := stageJSON{o.reporter, params.To.String(), receipt.Leaf + 1}
		return emit(cmd, out, func(w io.Writer) { fmt.Fprintf(w, "%s is %s now\n", out.Reporter, out.Stage) })
	})
}

// inspectNode inspects the institution's own node. The salt proves that the node belongs to the institution.
func (o *advanceOptions) inspectNode(cmd *cobra.Command, c *client.Client, params *risk.ChangeStage) error {
	if o.node == "" {
		return usagef("node: is missing; name the institution's own node")
	}
	salt, err := hex.DecodeString(o.salt)
	if err != nil || len(salt) != 16 {
		return usagef("salt: %q is not a salt of 32 hex digits; give the one that `institution apply --send` printed, because it proves whose node %s is", o.salt, o.node)
	}
	node, err := c.ItsNode(cmd.Context(), client.CommitmentOpening{Reporter: params.Reporter, Salt: [16]byte(salt)}, o.node)
	if err != nil {
		return err
	}
	if o.proof != "" {
		if err := c.KnowsItsReporter(cmd.Context(), node.Name); err != nil {
			return err
		}
		text, err := os.ReadFile(o.proof)
		if err != nil {
			return fmt.Errorf("proof: %w; name the report of `institution conformance`", err)
		}
		if params.Proof, err = c.ProveNode(cmd.Context(), node, text); err != nil {
			return fmt.Errorf("proof: %s: %w", o.proof, err)
		}
		return nil
	}
	head, err := o.compareRoots(cmd, node)
	params.Size, params.Root = head.Size, head.Root
	return err
}

// compareRoots compares the institution's node with the hub's own.
func (o *advanceOptions) compareRoots(cmd *cobra.Command, n *apiv1.Node) (risk.Head, error) {
	record, err := client.NodeRecord(n)
	if err != nil {
		return risk.Head{}, err
	}
	a, err := openAudit(cmd)
	if err != nil {
		return risk.Head{}, err
	}
	defer a.log.Close()
	return audit.SameRoot(cmd.Context(), a.log, audit.Network{TLS: a.tls}, record)
}

type applyOptions struct {
	name, role          string
	keys                []string
	draft, cosign, send string
	signingKey          string
}

func newInstitutionApplyCommand() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{Use: "apply --name NAME --reporter-key FILE --draft FILE", Short: "Enter an application in the ledger, signed by hub and applicant",
		Long: `The hub and the applicant both sign an application, so that nobody is entered under a key that is
not its own. The hub writes a draft, the applicant signs the file (which needs no profile and no
network), and the hub sends it within a day.

The applicant gives its --name (and --role), and names all its keys besides --signing-key with
--reporter-key. The command signs only if the draft has the same name, role and keys, and shows
which network the applicant joins. If both keys are on one machine, --signing-key does all steps at
once.

JSON: {"reporter","stage","size"} of --draft and --cosign, where stage is drafted or
signed; {"name","role","reporter","salt","size"} when it is sent.`,
		Example: "  risknet --profile hub.yaml institution apply --name acme-pay --reporter-key acme.key.pub --draft acme.json\n" +
			"  risknet institution apply --cosign acme.json --name acme-pay --signing-key acme.key\n" +
			"  risknet --profile hub.yaml institution apply --send acme.json",
		Args: cobra.NoArgs}
	flags := cmd.Flags()
	flags.StringVar(&o.name, "name", "", "the institution's name; it does not enter the ledger")
	flags.StringVar(&o.role, "role", "member", "member or auditor")
	flags.StringArrayVar(&o.keys, "reporter-key", nil, "Ed25519 public key `file` (PEM); the first one signs the application; may be repeated")
	flags.StringVar(&o.draft, "draft", "", "write the application to this `file`")
	flags.StringVar(&o.cosign, "cosign", "", "sign this application `file` as the applicant")
	flags.StringVar(&o.send, "send", "", "send this application `file`")
	flags.StringVar(&o.signingKey, "signing-key", "", "the applicant's own key `file` (PEM PKCS#8)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case o.cosign != "":
			return o.cosignApplication(cmd)
		case o.send != "":
			return o.sendApplication(cmd)
		case o.name == "":
			return usagef("name: is missing; give the institution's name, or --cosign or --send a file")
		}
		return o.draftApplication(cmd)
	}
	return cmd
}

func (o *applyOptions) draftApplication(cmd *cobra.Command) error {
	role, err := risk.ParseInstitutionRole(o.role)
	if err != nil {
		return usageError{err}
	}
	if o.draft == "" && o.signingKey == "" {
		return usagef("draft: is missing; name a file for the applicant to sign, or its --signing-key")
	}
	admission := client.Admission{Name: o.name, Role: role}
	if len(o.keys) == 0 && o.signingKey != "" {
		o.keys = []string{o.signingKey}
	}
	if admission.Keys, err = o.publicKeys(); err != nil {
		return err
	}
	if len(admission.Keys) == 0 {
		return usagef("reporter-key: is missing; give the public key that will sign the institution's reports")
	}
	return withAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
		app, err := client.Draft(signer, admission)
		if err != nil {
			return err
		}
		if o.signingKey == "" {
			return o.writeDraft(cmd, o.draft, app, "drafted")
		}
		key, err := client.LoadSigningKey(o.signingKey)
		if err != nil {
			return fmt.Errorf("signing-key: %w", err)
		}
		if err := app.Cosign(key, admission); err != nil {
			return err
		}
		receipt, err := app.Send(cmd.Context(), signer)
		return o.printApplied(cmd, app, receipt, err)
	})
}

func (o *applyOptions) writeDraft(cmd *cobra.Command, file string, app *client.Application, verb string) error {
	text, err := app.Text()
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return emit(cmd, stageJSON{Reporter: app.Reporter, Stage: verb}, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s for %s\n", verb, file, app.Reporter)
	})
}

func (o *applyOptions) cosignApplication(cmd *cobra.Command) error {
	role, err := risk.ParseInstitutionRole(o.role)
	switch {
	case err != nil:
		return usageError{err}
	case o.signingKey == "":
		return usagef("signing-key: is missing; name the applicant's own key")
	case o.name == "":
		return usagef("name: is missing; give the name under which you apply, as the auditor is to know you")
	}
	app, err := readApplication(o.cosign)
	if err != nil {
		return err
	}
	key, err := client.LoadSigningKey(o.signingKey)
	if err != nil {
		return fmt.Errorf("signing-key: %w", err)
	}
	keys, err := o.publicKeys()
	if err != nil {
		return err
	}
	if err := app.Cosign(key, client.Admission{Name: o.name, Role: role, Keys: keys}); err != nil {
		return err
	}
	network, err := app.Network()
	if err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s applies as a %s of the network %s\n", o.name, role, network)
	return o.writeDraft(cmd, o.cosign, app, "signed")
}

func (o *applyOptions) publicKeys() (keys []risk.PublicKey, err error) {
	for _, path := range o.keys {
		key, err := client.PublicKeyFromPEMFile(path)
		if err != nil {
			return nil, fmt.Errorf("reporter-key: %w", err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func (o *applyOptions) sendApplication(cmd *cobra.Command) error {
	app, err := readApplication(o.send)
	if err != nil {
		return err
	}
	return withAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
		receipt, err := app.Send(cmd.Context(), signer)
		return o.printApplied(cmd, app, receipt, err)
	})
}

func readApplication(file string) (*client.Application, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("application: %w; name the file that `institution apply --draft` has written", err)
	}
	app, _, err := client.ParseApplication(text)
	return app, err
}

func (o *applyOptions) printApplied(cmd *cobra.Command, app *client.Application, receipt *apiv1.Receipt, err error) error {
	if err != nil {
		return err
	}
	out := admittedJSON{o.name, o.role, app.Reporter, fmt.Sprintf("%x", app.Salt), receipt.Leaf + 1}
	return emit(cmd, out, func(w io.Writer) {
		fmt.Fprintf(w, "%s has applied\nreporter: %s\nsalt:     %s  (keep it: you need it to prove the institution's name)\n", cmp.Or(out.Name, "the institution"), out.Reporter, out.Salt)
	})
}

func newInstitutionConformanceCommand() *cobra.Command {
	var file string
	var publish bool
	cmd := &cobra.Command{Use: "conformance --report FILE", Short: "Test a node with the network's conformance vectors (联调测试)",
		Long: `Sends test checks to the profile's own node, as the institution's systems would. They
are about identifiers that nobody has and that the hub has listed for this test, in many
spellings, about identifiers that are not listed, and about invalid identifiers. Each is
checked raw and by tokens that are made here. Ends with 1 if an answer differs from the
vectors, or if the node lets its systems act on its answers while the institution is not
live.

The report also says whether this program makes the right normal forms, tokens and
commands. The hub can run the test itself, with --endpoint of the applicant's node.

The hub lists the identifiers with --publish. They expire after 30 days.

JSON: the report, {"network","node","protocol","vectors","time","size","root",
"probes","failures"}; with --publish {"listed"}.`,
		Example: "  risknet --profile hub.yaml institution conformance --publish\n  risknet --profile acme.yaml institution conformance --report conformance.json",
		Args:    cobra.NoArgs}
	cmd.Flags().StringVar(&file, "report", "", "write the report to this `file`")
	cmd.Flags().BoolVar(&publish, "publish", false, "list the vectors' identifiers, as the hub")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if publish {
			return publishConformance(cmd)
		}
		if file == "" {
			return usagef("report: is missing; name a file for the report to the hub")
		}
		return runConformance(cmd, file)
	}
	return cmd
}

func publishConformance(cmd *cobra.Command) error {
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		keys, err := c.Keyring(cmd.Context())
		if err != nil {
			return err
		}
		count, err := client.PublishConformance(cmd.Context(), signer, keys)
		if err != nil {
			return err
		}
		return emit(cmd, map[string]int{"listed": count}, func(w io.Writer) { fmt.Fprintf(w, "%s identifiers are listed\n", formatCount(count)) })
	})
}

func runConformance(cmd *cobra.Command, file string) error {
	return withNode(cmd, func(c *client.Client) error {
		reporter, err := reporterOfNode(cmd, c)
		if err != nil {
			return err
		}
		report, err := client.RunConformanceOf(cmd.Context(), c, reporter)
		if err != nil {
			return err
		}
		text, err := report.Text()
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, text, 0o644); err != nil {
			return fmt.Errorf("report: %w", err)
		}
		err = emit(cmd, report, func(w io.Writer) {
			fmt.Fprintf(w, "%d probes, %d failed; the report is in %s\n", report.Probes, len(report.Failures), file)
			for _, failure := range report.Failures {
				fmt.Fprintln(w, " ", failure)
			}
		})
		if err == nil && len(report.Failures) > 0 {
			err = fmt.Errorf("conformance: %d of %d probes failed", len(report.Failures), report.Probes)
		}
		return err
	})
}
