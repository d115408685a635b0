package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// sendTimeout is how long a page keeps trying to send a command.
const sendTimeout = 20 * time.Second

// author returns a signer that uses the profile's keys. The signer gives up sending a command after
// sendTimeout.
func (pc *pageContext) author() (*client.Author, error) {
	author, err := pc.console.node.Author(pc.Context())
	if err == nil {
		author.Patience = sendTimeout
	}
	return author, err
}

// hubCommand is a network-wide command issued by the hub. The user reviews a description of its
// effects before signing. Cosigners see the same description.
type hubCommand struct {
	params         risk.Params
	needsQuorum    bool               // several hub keys must sign
	trial          *client.DraftTrial // result of replaying past payments against new rules, or nil
	Title          string
	formURL        string  // URL of the page that shows and signs the command
	resultURL      string  // URL of the page that shows the result
	hiddenFields   []field // all of the command's parameters
	editableFields []field
	extraWarnings  []string // shown after the warnings from package explain
	err            error
	afterSend      func(context.Context) error // optional; called once the command is accepted
}

// valuesHash returns a hash of the values and warnings shown. The form posts it back, so that
// nothing is signed if a value was edited after the page was rendered.
func (cmd *hubCommand) valuesHash() string {
	hash := sha256.New()
	for _, f := range cmd.hiddenFields {
		if f.Name != "quorate" { // skip the flag that means "needs cosigners"
			fmt.Fprintf(hash, "%q=%q\n", f.Name, f.Value)
		}
	}
	fmt.Fprintf(hash, "%q", cmd.extraWarnings)
	return hex.EncodeToString(hash.Sum(nil))
}

// url returns the URL of the page that shows the command.
func (cmd *hubCommand) url() string {
	values := url.Values{}
	for _, f := range cmd.hiddenFields {
		if f.Name != "active" && f.Name != "quorate" {
			values.Add(f.Name, f.Value)
		}
	}
	return pageURL(cmd.formURL, values)
}

var errFieldsChanged = newPageError("fields: were changed, so nothing is signed yet; read what the command does now, then sign it")

// effectView describes the effects of a command.
type effectView struct {
	Summary    string
	Details    []string
	Warnings   []string
	NewRuleSet uint32 // version of the rule set to activate, or 0; also 0 for a rollback
	Trial      string
	CanTry     bool      // the command can be tried on past payments
	RuleDiff   *diffView // nil if the command switches no rule set, or if a set is unreadable
}

func (l locale) newEffectView(effect *explain.Effect) effectView {
	out := effectView{NewRuleSet: effect.Set, Trial: effect.Trial, CanTry: effect.Trial != ""}
	if effect.Trial == explain.NotTried {
		out.Trial = ""
	}
	for i, text := range effect.Does {
		if i == 0 {
			out.Summary = l.format(text)
		} else {
			out.Details = append(out.Details, l.format(text))
		}
	}
	for _, text := range effect.Warnings {
		out.Warnings = append(out.Warnings, l.format(text))
	}
	return out
}

// format returns t in the page's language.
func (l locale) format(t explain.Text) string { return t.In(l.chinese, l.literalTerm) }

func (l locale) formatAll(texts []explain.Text) (out []string) {
	for _, t := range texts {
		out = append(out, l.format(t))
	}
	return out
}

// newExplainer returns an explainer that knows the institutions' names. The names come from
// openings.txt. Each line of that file, called an opening, links a pseudonymous reporter id to a
// name.
func (c *Console) newExplainer(pc *pageContext, subjects ...*explain.Subject) (*explain.Explainer, error) {
	openings, err := client.LoadOpenings(c.institutionNamesPath)
	if err != nil {
		return nil, err
	}
	return explain.New(pc.Context(), c.node, openings, subjects...)
}

type hubCommandView struct {
	Effect      effectView // has no summary while the form is incomplete
	FormURL     string
	ValuesHash  string  // see [hubCommand.valuesHash]
	Fields      []field // editable fields
	FixedFields []field
	// MissingSignatures is the number of further signatures needed. Cosigners lists the keys that
	// the user can choose from, and is empty if every key must sign.
	MissingSignatures int
	Cosigners         []cosignerChoice
	Error             *errorView
}

func (pc *pageContext) showHubCommand(cmd *hubCommand) error {
	page := hubCommandView{FormURL: cmd.formURL, ValuesHash: cmd.valuesHash(), Fields: cmd.editableFields, Error: pc.explainError(cmd.err)}
	if cmd.params != nil {
		explainer, err := pc.console.newExplainer(pc)
		if err != nil {
			return err
		}
		effect, err := explainer.Command(pc.Context(), &risk.Command{Params: cmd.params}, nil)
		if err != nil {
			return err
		}
		page.Effect = pc.newEffectView(&effect)
		page.Effect.Warnings = append(page.Effect.Warnings, cmd.extraWarnings...)
		page.Effect.RuleDiff = pc.console.ruleChanges(pc, cmd.params)
	}
	for _, f := range cmd.hiddenFields {
		if !slices.ContainsFunc(cmd.editableFields, func(editable field) bool { return editable.Name == f.Name }) {
			page.FixedFields = append(page.FixedFields, f)
		}
	}
	if cmd.trial != nil {
		page.Effect.Trial = cmd.trial.Text
	}
	if cmd.needsQuorum {
		author, err := pc.console.node.Author(pc.Context())
		if err != nil {
			return err
		}
		cosignerKeys, err := pc.console.findCosignerSet(pc, author)
		if err != nil && cmd.err == nil {
			cmd.err, page.Error = err, pc.explainError(err)
		}
		page.MissingSignatures, page.Cosigners = max(0, cosignerKeys.missingCount), cosignerKeys.choices()
	}
	status := http.StatusOK
	if cmd.err != nil {
		status = httpStatus(cmd.err)
	}
	return pc.render(status, "order.html", cmd.Title, cmd.url(), page)
}

// ruleChanges compares the active rules with the rule set that a command activates. It returns nil
// for other commands. If either set is unreadable, it returns nil rather than an error, so that a
// rollback remains possible.
func (c *Console) ruleChanges(pc *pageContext, params risk.Params) *diffView {
	var from, to uint32
	switch p := params.(type) {
	case *risk.RestoreRules:
		from, to = p.From, p.To
	case *risk.ActivateRules:
		sets, err := c.node.RuleSets(pc.Context())
		if err != nil {
			return nil
		}
		from, to = sets.Active, p.Version
	}
	if from == 0 || to == 0 {
		return nil
	}
	_, before, err := c.readRuleSet(pc, from)
	if err != nil {
		return nil
	}
	_, after, err := c.readRuleSet(pc, to)
	if err != nil {
		return nil
	}
	return pc.diffRuleSets(before, after)
}

// cosignerSet describes the hub's signing keys that are not in the user's profile.
type cosignerSet struct {
	missingCount int // signatures still needed; may be zero or negative
	eligibleKeys []risk.ID
	defaultKeys  []risk.ID // used if the user selects none
}

// cosignerChoice is a key that the user can select as a cosigner.
type cosignerChoice struct {
	ID        string
	IsDefault bool
}

// choices returns the keys that the user can select as cosigners. It returns nil if there is no
// choice to make, because either every key must sign or no further signature is needed.
func (set cosignerSet) choices() (signers []cosignerChoice) {
	if set.missingCount <= 0 || len(set.eligibleKeys) <= set.missingCount {
		return nil
	}
	for _, id := range set.eligibleKeys {
		signers = append(signers, cosignerChoice{ID: id.String(), IsDefault: len(set.defaultKeys) == set.missingCount && slices.Contains(set.defaultKeys, id)})
	}
	return signers
}

// findCosignerSet returns the keys that can cosign for author. It fails if there are too few keys
// to reach the required number of signatures.
func (c *Console) findCosignerSet(pc *pageContext, author *client.Author) (set cosignerSet, err error) {
	network, err := c.node.Network(pc.Context())
	if err != nil {
		return set, err
	}
	institutions, err := c.node.Institutions(pc.Context())
	if err != nil {
		return set, err
	}
	var institutionKeys []*apiv1.AuthorKey
	for _, institution := range institutions {
		if institution.Reporter == author.Reporter.String() {
			institutionKeys = institution.AuthorKeys
		}
	}
	ownKeys, now := author.KeyIDs(), wallclock.Now()
	validKeys, err := client.KeysInUse(institutionKeys, now)
	if err != nil {
		return set, err
	}
	set.defaultKeys = client.FirstSigners(institutionKeys, ownKeys, int(network.Threshold), now)
	set.eligibleKeys = slices.DeleteFunc(validKeys, func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	if set.missingCount = int(network.Threshold) - len(ownKeys); set.missingCount > len(set.eligibleKeys) {
		return cosignerSet{}, newPageError("keys: %d more must sign, and only %d other keys are in use; have a key added (risknet key add)", set.missingCount, len(set.eligibleKeys))
	}
	return set, nil
}

// selectedCosigners returns the keys that must sign after author, or nil if author's own keys
// suffice.
func (c *Console) selectedCosigners(pc *pageContext, author *client.Author) ([]risk.ID, error) {
	cosignerKeys, err := c.findCosignerSet(pc, author)
	if err != nil || cosignerKeys.missingCount <= 0 {
		return nil, err
	}
	if len(cosignerKeys.eligibleKeys) == cosignerKeys.missingCount {
		return cosignerKeys.eligibleKeys, nil
	}
	var selected []risk.ID
	for _, text := range pc.PostForm["cosigner"] {
		id, err := risk.ParseID(text)
		if err == nil && slices.Contains(cosignerKeys.eligibleKeys, id) && !slices.Contains(selected, id) {
			selected = append(selected, id)
		}
	}
	if len(pc.PostForm["cosigner"]) == 0 {
		selected = cosignerKeys.defaultKeys
	}
	if len(selected) != cosignerKeys.missingCount {
		return nil, newPageError("cosigner: choose who signs next: %d of the keys", cosignerKeys.missingCount)
	}
	return selected, nil
}

// signHubCommand signs a command and sends it. If others must sign too, the node stores the command
// as a draft instead.
func (c *Console) signHubCommand(pc *pageContext, cmd *hubCommand) error {
	if postedHash := pc.PostForm.Get("read"); cmd.params == nil || len(cmd.editableFields) > 0 && postedHash != cmd.valuesHash() {
		if postedHash == "" && cmd.err == nil { // the user asked for a fresh preview
			return pc.redirect(cmd.url())
		}
		cmd.err = cmp.Or(cmd.err, errFieldsChanged)
		return pc.showHubCommand(cmd)
	}
	send := func(author *client.Author) error {
		_, err := author.Do(pc.Context(), cmd.params, nil, nil)
		if err == nil && cmd.afterSend != nil {
			err = cmd.afterSend(pc.Context())
		}
		return err
	}
	err := c.submitHubCommand(pc, cmd, send)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Result == risk.NeedsCosigner.String() && !cmd.needsQuorum {
		cmd.needsQuorum, cmd.hiddenFields = true, append(cmd.hiddenFields, field{Name: "quorate", Value: "yes"}) // retry with cosigners
	}
	if err != nil {
		cmd.err = err
		return pc.showHubCommand(cmd)
	}
	return nil
}

// draftComment returns the user's comment for a draft. For a draft about an institution, it appends
// that institution's line from openings.txt. The line proves which name belongs to the reporter id,
// and the second signer may not have it yet.
func (c *Console) draftComment(pc *pageContext, draft *client.CommandDraft) string {
	comment := strings.TrimSpace(pc.PostForm.Get("why"))
	reporter := risk.ID{}
	commands, _ := draft.Commands()
	switch p := commands[0].Params.(type) {
	case *risk.ChangeStage:
		reporter = p.Reporter
	case *risk.SetPurposes:
		reporter = p.Reporter
	case *risk.StrikeErrors:
		reporter = p.Reporter
	case *risk.Admit:
		reporter = p.Reporter
	}
	openings, _ := client.LoadOpenings(c.institutionNamesPath)
	for _, o := range openings {
		if fullComment := strings.TrimSpace(comment + "\n" + o.String()); o.Reporter == reporter && len(fullComment) <= risk.MaxTextBytes {
			return fullComment
		}
	}
	return comment
}

// saveInstitutionNames copies the openings in a draft's comment to the local openings.txt. It skips
// openings that do not match the ledger. See draftComment.
func (c *Console) saveInstitutionNames(pc *pageContext, draft *client.CommandDraft) error {
	draftOpenings, _ := client.ParseCommitmentOpenings(draft.Comment)
	if len(draftOpenings) == 0 || c.institutionNamesPath == "" {
		return nil
	}
	institutions, err := c.node.Institutions(pc.Context())
	if err != nil {
		return err
	}
	for _, o := range draftOpenings {
		if slices.ContainsFunc(institutions, o.Matches) {
			if err := client.AddOpening(c.institutionNamesPath, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// submitHubCommand calls send and redirects to the next page. If more signatures are needed, the
// command is saved on the node as a draft instead of being sent. On error, submitHubCommand writes
// no response.
func (c *Console) submitHubCommand(pc *pageContext, cmd *hubCommand, send func(*client.Author) error) error {
	author, err := pc.author()
	if err != nil {
		return err
	}
	if cmd.needsQuorum {
		cosigners, err := c.selectedCosigners(pc, author)
		if err != nil {
			return err
		}
		if len(cosigners) > 0 {
			author = author.Drafting(cosigners...)
			author.AttachTrial(cmd.trial)
		}
	}
	err = send(author)
	draftedErr, isDraft := errors.AsType[*client.AddedToDraftError](err)
	switch {
	case isDraft: // the draft is saved below
	case err != nil:
		return err
	default:
		return pc.redirect(cmd.resultURL)
	}
	draftedErr.Draft.Comment = c.draftComment(pc, draftedErr.Draft)
	if err := c.node.PutDraft(pc.Context(), draftedErr.Draft); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return pc.redirect("drafts/" + draftedErr.Draft.ID().String())
}
