package keys

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// signOptions holds the flags of the commands that read, sign and send drafts.
type signOptions struct {
	keys, subjects []string
	yes, send      bool
}

func NewSignCommand() *cobra.Command {
	var o signOptions
	cmd := &cobra.Command{
		Use:   "sign FILE",
		Short: "Review and sign a command that another person has drafted",
		Long: `Some commands must be signed with several of the hub's keys, which different people hold. The
first person runs such a command with "--draft FILE", and gives you the file. "risknet sign"
explains what the draft would change in the network, and then adds your signature.

Once everyone has signed, send the draft with --send, or later with "risknet draft send". A
draft is valid for 24 hours.

A draft contains only hashes of identifiers, so you cannot read which account or merchant it is
about. Ask its author for the identifier, and pass it with --subject. The command then verifies
that the draft is about that identifier.

JSON: {"file","author","comment","commands":[{"id","kind","does","warnings","trial"}],"signed_by",
"to_sign","ends_at","size","outcomes"}. "size" (the number of ledger entries) and "outcomes" appear
only after the draft is sent.`,
		Example: "  risknet --profile bea.yaml sign policy.draft\n  risknet --profile bea.yaml sign hospital.draft --subject merchant=0102/4711 --send",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().StringArrayVar(&o.keys, "key", nil,
		"sign with the key in this `file` (default: the keys of the profile); may be repeated")
	cmd.Flags().BoolVar(&o.send, "send", false, "send the draft to the network after signing it")
	o.addFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return o.sign(cmd, args[0]) }
	return cmd
}

func NewDraftCommand() *cobra.Command {
	return cli.NewCommandGroup("draft", "Manage drafts: commands awaiting several people's signatures",
		newDraftListCommand(),
		newDraftShowCommand(),
		newDraftSendCommand(),
		newDraftRemoveCommand(),
	)
}

func newDraftShowCommand() *cobra.Command {
	var o signOptions
	cmd := &cobra.Command{
		Use:     "show FILE",
		Short:   "Show what a draft would change, and who has signed it",
		Example: "  risknet --profile bea.yaml draft show policy.draft",
		Args:    cobra.ExactArgs(1),
	}
	o.addFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		opened, err := o.openDraft(cmd, args[0])
		if err != nil {
			return err
		}
		defer opened.client.Close()
		return cli.Emit(cmd, opened.out, opened.out.print)
	}
	return cmd
}

func newDraftSendCommand() *cobra.Command {
	o := signOptions{send: true}
	cmd := &cobra.Command{
		Use:     "send FILE",
		Short:   "Send a fully signed draft to the network",
		Example: "  risknet --profile ann.yaml draft send policy.draft",
		Args:    cobra.ExactArgs(1),
	}
	o.addFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		opened, err := o.openDraft(cmd, args[0])
		if err != nil {
			return err
		}
		defer opened.client.Close()
		if _, missing := opened.draft.Signers(); len(missing) > 0 {
			return problem.Errorf("draft: %s is not signed by key %s yet; if the key holder signed a different copy of the draft, send that copy",
				opened.file, strings.Join(cli.IDTexts(missing), ", "))
		}
		if err := opened.confirm(cmd, o.yes, cli.Tr("Send it?")); err != nil {
			return err
		}
		return opened.send(cmd)
	}
	return cmd
}

func (o *signOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.subjects, "subject", nil, "verify that the draft is about this identifier, given as `kind=value`, such as merchant=0102/4711; may be repeated")
	if cmd.Name() != "show" {
		cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	}
}

// openedDraft is a draft loaded for reading, signing or sending. A draft is a command that needs
// signatures from several people.
type openedDraft struct {
	file       string
	draft      *client.CommandDraft
	client     *client.Client
	draftStore *client.DraftStore // the node's store that holds the draft; nil for a file
	out        draftJSON
}

type draftJSON struct {
	File     string                  `json:"file"`
	Author   string                  `json:"author"`
	Comment  string                  `json:"comment,omitempty"` // the author's comment; not covered by any signature
	Commands []cli.CommandEffectJSON `json:"commands"`
	SignedBy []string                `json:"signed_by"`
	ToSign   []string                `json:"to_sign"`
	EndsAt   string                  `json:"ends_at"`
	Size     uint64                  `json:"size,omitempty"` // ledger size after the draft was sent
	Outcomes []itemOutcomeJSON       `json:"outcomes,omitempty"`

	author i18n.Text
}

type itemOutcomeJSON struct {
	Status  string `json:"status"`
	ID      string `json:"id,omitempty"`
	Refusal string `json:"refusal,omitempty"`
}

// openDraft reads a draft from a file or from a node, and describes its effects.
func (o *signOptions) openDraft(cmd *cobra.Command, file string) (*openedDraft, error) {
	opened := &openedDraft{file: file}
	var err error
	if !cli.IsNodeDraft(file) { // report a bad file even if no node answers
		if opened.draft, err = readDraft(file); err != nil {
			return nil, err
		}
	}
	if opened.client, err = cli.Dial(cmd); err != nil {
		return nil, err
	}
	if cli.IsNodeDraft(file) {
		err = opened.fetch(cmd, o.keys)
	}
	if err == nil {
		err = opened.describe(cmd, o.subjects)
	}
	if err != nil {
		opened.client.Close()
		return nil, err
	}
	return opened, nil
}

// describe verifies that the draft is for the profile's network, and describes its commands in
// d.out. If it returns an error, the draft must not be signed.
func (d *openedDraft) describe(cmd *cobra.Command, subjects []string) error {
	network, err := d.client.Network(cmd.Context())
	if err != nil {
		return err
	}
	id, err := risk.ParseHash(fmt.Sprintf("%x", network.NetworkId))
	if err != nil {
		return fmt.Errorf("network: %w", err)
	}
	if err := cli.VerifyNetwork(d.client, &client.Author{Network: id}); err != nil {
		return err
	}
	expectedSubjects, err := cli.ParseSubjects(cmd, d.client, subjects)
	if err != nil {
		return err
	}
	explainer, err := cli.NewExplainer(cmd, d.client, expectedSubjects)
	if err != nil {
		return err
	}
	effects, err := explainer.Draft(cmd.Context(), d.draft)
	if err != nil {
		return fmt.Errorf("draft: %s %w", d.file, err)
	}
	signed, missing := d.draft.Signers()
	_, comment := admin.ParseCommitmentOpenings(d.draft.Comment) // removes the institution names appended to the comment
	author := explainer.NameInstitution(d.draft.Author())
	d.out = draftJSON{
		File:     d.file,
		Author:   author.String(),
		author:   author,
		Comment:  comment,
		Commands: []cli.CommandEffectJSON{},
		SignedBy: cli.IDTexts(signed),
		ToSign:   cli.IDTexts(missing),
		EndsAt:   cli.TimeText(d.draft.EndsAt().UnixMilli()),
	}
	for i := range effects {
		d.out.Commands = append(d.out.Commands, cli.NewCommandEffectJSON(&effects[i]))
	}
	return explainer.VerifyExpectedSubjects()
}

func (d *draftJSON) print(w io.Writer) {
	cli.Printf(w, "%s, on behalf of %s:\n", d.File, d.author)
	for _, effect := range d.Commands {
		effect.Print(w)
	}
	if d.Comment != "" {
		cli.Printf(w, "author's comment (not signed): %q\n", textform.OneLine(d.Comment))
	}
	cli.Printf(w, "signed by key %s\n", strings.Join(d.SignedBy, ", "))
	if len(d.ToSign) > 0 {
		cli.Printf(w, "to be signed by key %s, until %s\n", strings.Join(d.ToSign, ", "), d.EndsAt)
	}
}

// confirm shows the user the effects of the draft, and asks whether to go on.
func (d *openedDraft) confirm(cmd *cobra.Command, yes bool, question string) error {
	if format, _ := cli.FormatOf(cmd); format == "human" {
		d.out.print(cmd.OutOrStdout())
	}
	return cli.Confirm(cmd, yes, "%s", question)
}

func (o *signOptions) sign(cmd *cobra.Command, file string) error {
	opened, err := o.openDraft(cmd, file)
	if err != nil {
		return err
	}
	defer opened.client.Close()
	keys, err := cli.SigningKeys(opened.client.Profile(), o.keys)
	if err != nil {
		return err
	}
	signer, err := client.NewCosigner(opened.client, keys...)
	if err != nil {
		return err
	}
	canSign, err := opened.draft.MaySign(signer.KeyIDs()...)
	if err != nil {
		return fmt.Errorf("draft: %s %w", file, err)
	}
	if !canSign {
		if next := opened.nextStep(); !o.send || len(opened.out.ToSign) > 0 {
			return problem.Errorf("draft: %s is already signed with this key; %s", file, next)
		}
	}
	question := cli.Tr("Sign it?")
	if o.send {
		question = cli.Tr("Sign and send it?")
	}
	if err := opened.confirm(cmd, o.yes, question); err != nil {
		return err
	}
	if err := signer.Cosign(opened.draft); err != nil {
		return fmt.Errorf("draft: %s %w", file, err)
	}
	if err := opened.save(cmd); err != nil {
		return err
	}
	cli.SaveOpenings(cmd, opened.client, opened.draft)
	signed, missing := opened.draft.Signers()
	opened.out.SignedBy = cli.IDTexts(signed)
	opened.out.ToSign = cli.IDTexts(missing)
	if o.send && len(missing) == 0 {
		return opened.send(cmd)
	}
	return cli.Emit(cmd, opened.out, func(w io.Writer) { cli.Printf(w, "signed %s; %s\n", file, opened.nextStep()) })
}

// nextStep says which keys still need to sign the draft, or that it is ready to send.
func (d *openedDraft) nextStep() i18n.Text {
	if len(d.out.ToSign) > 0 {
		return i18n.Textf("key %s has to sign it too: risknet sign %s", strings.Join(d.out.ToSign, ", "), d.file)
	}
	return i18n.Textf("all have signed; any signer can now send it: risknet draft send %s", d.file)
}

func (d *openedDraft) send(cmd *cobra.Command) error {
	sender, err := client.NewCosigner(d.client)
	if err != nil {
		return err
	}
	if err := usecase.VerifyRulesDraft(cmd.Context(), d.client, d.draft); err != nil {
		return err
	}
	cli.EnableRetries(cmd, sender)
	receipts, err := d.draft.Send(cmd.Context(), sender)
	if sentErr, ok := errors.AsType[*client.SentBeforeError](err); ok {
		return fmt.Errorf("draft: %s %w", d.file, sentErr)
	}
	if err != nil {
		return err
	}
	if d.draftStore != nil {
		if err := d.draftStore.Remove(cmd.Context(), d.draft.ID().String()); err != nil {
			cli.Note(cmd, "the draft was sent, but could not be removed from the node: %v", err)
		}
	}
	refusedCount := 0
	for _, receipt := range receipts {
		d.out.Size = max(d.out.Size, receipt.Leaf+1)
		for _, o := range receipt.Outcomes {
			d.out.Outcomes = append(d.out.Outcomes, itemOutcomeJSON{o.Status, o.Listing, o.Refusal})
			if o.Refusal != "" {
				refusedCount++
			}
		}
	}
	err = cli.Emit(cmd, d.out, func(w io.Writer) {
		cli.Printf(w, "done (ledger size %d)\n", d.out.Size)
		for _, o := range d.out.Outcomes {
			fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("  %s %s %s", o.ID, o.Status, o.Refusal), " "))
		}
	})
	if refusedCount > 0 {
		return errors.Join(err, problem.Errorf("draft: the network rejected %d of %s; the reasons are above",
			refusedCount, i18n.Count(len(d.out.Outcomes), "item")))
	}
	return err
}
