package signing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// Command is a network-wide command issued by the hub. The user reviews a description of its
// effects before signing. Cosigners see the same description.
type Command struct {
	Params         risk.Params
	NeedsQuorum    bool               // several hub keys must sign
	Trial          *client.DraftTrial // result of replaying past payments against new rules, or nil
	Title          string
	FormURL        string      // URL of the page that shows and signs the command
	ResultURL      string      // URL of the page that shows the result
	HiddenFields   []web.Field // all of the command's parameters
	EditableFields []web.Field
	Steps          []web.ViewLink // other commands that the user can choose instead
	Hint           string         // names the values that the user has to fill in
	ExtraWarnings  []string       // shown after the warnings from package explain
	Err            error
	// Apply is that of the job's plan. If it is nil, Params are sent as they are.
	Apply func(context.Context, *client.Author) (*apiv1.Receipt, error)
}

// valuesHash returns a hash of the values and warnings shown. The form posts it back, so that
// nothing is signed if a value was edited after the page was rendered.
func (cmd *Command) valuesHash() string {
	hash := sha256.New()
	for _, f := range cmd.HiddenFields {
		if f.Name != "quorate" { // skip the flag that means "needs cosigners"
			fmt.Fprintf(hash, "%q=%q\n", f.Name, f.Value)
		}
	}
	fmt.Fprintf(hash, "%q", cmd.ExtraWarnings)
	return hex.EncodeToString(hash.Sum(nil))
}

// url returns the URL of the page that shows the command.
func (cmd *Command) url() string {
	values := url.Values{}
	for _, f := range cmd.HiddenFields {
		if f.Name != "active" && f.Name != "quorate" {
			values.Add(f.Name, f.Value)
		}
	}
	return web.URL(cmd.FormURL, values)
}

var errFieldsChanged = web.Errorf("You changed the form, so nothing has been signed; review the updated effects, then sign")

// EffectView describes the effects of a command.
type EffectView struct {
	Summary    string
	Details    []string
	Warnings   []string
	NewRuleSet uint32 // version of the rule set to activate, or 0; also 0 for a rollback
	Trial      string
	CanTry     bool      // the command can be tried on past payments
	RuleDiff   *DiffView // nil if the command switches no rule set, or if a set is unreadable
}

func NewEffectView(l web.Locale, effect *explain.Effect) EffectView {
	out := EffectView{NewRuleSet: effect.Set, Trial: effect.Trial, CanTry: effect.Trial != ""}
	if effect.Trial == explain.NotTried {
		out.Trial = ""
	}
	for i, text := range effect.Does {
		if i == 0 {
			out.Summary = l.Format(text)
		} else {
			out.Details = append(out.Details, l.Format(text))
		}
	}
	for _, text := range effect.Warnings {
		out.Warnings = append(out.Warnings, l.Format(text))
	}
	return out
}

// newExplainer returns an explainer that knows the institutions' names. The names come from
// openings.txt. Each line of that file, called an opening, links a pseudonymous reporter id to a
// name.
func (h *Handlers) newExplainer(pc *web.Page, subjects ...*explain.Subject) (*explain.Explainer, error) {
	openings, err := admin.LoadOpenings(h.InstitutionNamesPath)
	if err != nil {
		return nil, err
	}
	return explain.New(pc.Context(), h.Node, openings, subjects...)
}

type commandView struct {
	Effect      EffectView // has no summary while the form is incomplete
	FormURL     string
	ValuesHash  string      // see [Command.valuesHash]
	Fields      []web.Field // editable fields
	FixedFields []web.Field
	Steps       []web.ViewLink
	Hint        string
	// MissingSignatures is the number of further signatures needed. Cosigners lists the keys that
	// the user can choose from, and is empty if every key must sign.
	MissingSignatures int
	Cosigners         []CosignerChoice
	Error             *web.ErrorView
}

func (h *Handlers) showCommand(pc *web.Page, cmd *Command) error {
	page := commandView{
		FormURL:    cmd.FormURL,
		ValuesHash: cmd.valuesHash(),
		Fields:     cmd.EditableFields,
		Steps:      cmd.Steps,
		Hint:       cmd.Hint,
		Error:      pc.ExplainError(cmd.Err),
	}
	if cmd.Params != nil {
		explainer, err := h.newExplainer(pc)
		if err != nil {
			return err
		}
		effect, err := explainer.Command(pc.Context(), &risk.Command{Params: cmd.Params}, nil)
		if err != nil {
			return err
		}
		page.Effect = NewEffectView(pc.Locale, &effect)
		page.Effect.Warnings = append(page.Effect.Warnings, cmd.ExtraWarnings...)
		page.Effect.RuleDiff = h.ruleChanges(pc, cmd.Params)
	}
	for _, f := range cmd.HiddenFields {
		if !slices.ContainsFunc(cmd.EditableFields, func(editable web.Field) bool { return editable.Name == f.Name }) {
			page.FixedFields = append(page.FixedFields, f)
		}
	}
	if cmd.Trial != nil {
		page.Effect.Trial = cmd.Trial.Text
	}
	if cmd.NeedsQuorum {
		author, err := h.Node.Author(pc.Context())
		if err != nil {
			return err
		}
		cosignerKeys, err := h.FindCosignerSet(pc, author)
		if err != nil && cmd.Err == nil {
			cmd.Err = err
			page.Error = pc.ExplainError(err)
		}
		page.MissingSignatures = max(0, cosignerKeys.MissingCount)
		page.Cosigners = cosignerKeys.Choices()
	}
	return pc.Render(web.StatusOf(cmd.Err), "order.html", cmd.Title, cmd.url(), page)
}

// signCommand signs a command and sends it. If others must sign too, the node stores the command
// as a draft instead.
func (h *Handlers) signCommand(pc *web.Page, cmd *Command) error {
	if postedHash := pc.PostForm.Get("read"); cmd.Params == nil ||
		len(cmd.EditableFields) > 0 && postedHash != cmd.valuesHash() {
		if postedHash == "" && cmd.Err == nil { // the user asked for a fresh preview
			return pc.Redirect(cmd.url())
		}
		cmd.Err = cmp.Or(cmd.Err, errFieldsChanged)
		return h.showCommand(pc, cmd)
	}
	send := func(author *client.Author) (err error) {
		if cmd.Apply != nil {
			_, err = cmd.Apply(pc.Context(), author)
		} else {
			_, err = author.Do(pc.Context(), cmd.Params, nil, nil)
		}
		return err
	}
	err := h.SubmitCommand(pc, cmd, send)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok &&
		refused.Receipt.Result == risk.NeedsCosigner.String() && !cmd.NeedsQuorum {
		cmd.NeedsQuorum = true // retry with cosigners
		cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "quorate", Value: "yes"})
	}
	if err != nil {
		cmd.Err = err
		return h.showCommand(pc, cmd)
	}
	return nil
}

// Builder builds a command from the values of its form.
type Builder func(pc *web.Page, values url.Values) (*Command, error)

// Preview returns the page that shows what the command in the URL would do. If the command cannot
// be built, show gets the error. show may be nil, as in [web.Change].
func (h *Handlers) Preview(build Builder, show func(*web.Page, error) error) web.Handler {
	return func(pc *web.Page) error {
		cmd, err := build(pc, pc.URL.Query())
		if err == nil {
			return h.showCommand(pc, cmd)
		}
		if show == nil {
			return err
		}
		return show(pc, err)
	}
}

// Sign returns the handler for the form of [Handlers.Preview].
func (h *Handlers) Sign(build Builder) web.Handler {
	return func(pc *web.Page) error {
		cmd, err := build(pc, pc.PostForm)
		if err != nil {
			return err
		}
		return h.signCommand(pc, cmd)
	}
}

// draftComment returns the user's comment for a draft. For a draft about an institution, it appends
// that institution's line from openings.txt. The line proves which name belongs to the reporter id,
// and the second signer may not have it yet.
func (h *Handlers) draftComment(pc *web.Page, draft *client.CommandDraft) string {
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
	openings, _ := admin.LoadOpenings(h.InstitutionNamesPath)
	for _, o := range openings {
		if fullComment := strings.TrimSpace(comment + "\n" + o.String()); o.Reporter == reporter &&
			len(fullComment) <= risk.MaxTextBytes {
			return fullComment
		}
	}
	return comment
}

// saveInstitutionNames copies the openings in a draft's comment to the local openings.txt. It skips
// openings that do not match the ledger. See draftComment.
func (h *Handlers) saveInstitutionNames(pc *web.Page, draft *client.CommandDraft) error {
	draftOpenings, _ := admin.ParseCommitmentOpenings(draft.Comment)
	if len(draftOpenings) == 0 || h.InstitutionNamesPath == "" {
		return nil
	}
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return err
	}
	for _, o := range draftOpenings {
		if slices.ContainsFunc(institutions, o.Matches) {
			if err := admin.AddOpening(h.InstitutionNamesPath, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// SubmitCommand calls send and redirects to the next page. If more signatures are needed, the
// command is saved on the node as a draft instead of being sent. On error, SubmitCommand writes
// no response.
func (h *Handlers) SubmitCommand(pc *web.Page, cmd *Command, send func(*client.Author) error) error {
	author, err := pc.Author()
	if err != nil {
		return err
	}
	if cmd.NeedsQuorum {
		cosigners, err := h.selectedCosigners(pc, author)
		if err != nil {
			return err
		}
		if len(cosigners) > 0 {
			author = author.Drafting(cosigners...)
			author.AttachTrial(cmd.Trial)
		}
	}
	err = send(author)
	draftedErr, isDraft := errors.AsType[*client.AddedToDraftError](err)
	switch {
	case isDraft: // the draft is saved below
	case err != nil:
		return err
	default:
		return pc.Redirect(cmd.ResultURL)
	}
	draftedErr.Draft.Comment = h.draftComment(pc, draftedErr.Draft)
	if err := h.Node.PutDraft(pc.Context(), draftedErr.Draft); err != nil {
		return problem.InField("draft", err)
	}
	return pc.Redirect("drafts/" + draftedErr.Draft.ID().String())
}
