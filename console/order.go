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
func (v *visit) author() (*client.Author, error) {
	author, err := v.console.node.Author(v.Context())
	if err == nil {
		author.Patience = sendTimeout
	}
	return author, err
}

// hubCommand is a command by the hub that affects the whole network. The user reviews its effects
// on a page before signing, and a second signer sees the same description.
type hubCommand struct {
	params      risk.Params
	needsQuorum bool               // several keys of the hub must sign
	trial       *client.DraftTrial // this console's trial of the rule set, or nil
	Title       string
	action      string   // URL of the page that shows and signs the command
	resultURL   string   // URL of the page that shows the result
	hidden      []field  // all values of the command, in hidden fields
	fields      []field  // the values that the user can edit
	notes       []string // warnings in addition to those of package explain
	err         error
	afterSend   func(context.Context) error // optional; called once the command is accepted
}

// valuesHash returns a hash of the values and notes shown. The form posts it back, so that nothing
// is signed if a value was edited after the page was rendered.
func (cmd *hubCommand) valuesHash() string {
	hash := sha256.New()
	for _, f := range cmd.hidden {
		if f.Name != "quorate" {
			fmt.Fprintf(hash, "%q=%q\n", f.Name, f.Value)
		}
	}
	fmt.Fprintf(hash, "%q", cmd.notes)
	return hex.EncodeToString(hash.Sum(nil))
}

// url returns the URL of the page that shows the command.
func (cmd *hubCommand) url() string {
	values := url.Values{}
	for _, f := range cmd.hidden {
		if f.Name != "active" && f.Name != "quorate" {
			values.Add(f.Name, f.Value)
		}
	}
	return pageURL(cmd.action, values)
}

var errFieldsChanged = errors.New("fields: were changed, so nothing is signed yet; read what the command does now, and sign then")

// effectView describes the effects of a command.
type effectView struct {
	Head     string
	Details  []string
	Warnings []string
	Set      uint32 // rule set being activated for the first time, or 0
	Trial    string
	CanTry   bool      // the command can be tried on past payments
	Change   *diffView // rule changes; nil if none or if a set is unreadable
}

func (l locale) newEffectView(d *explain.Effect) effectView {
	out := effectView{Set: d.Set, Trial: d.Trial, CanTry: d.Trial != ""}
	if d.Trial == explain.NotTried {
		out.Trial = ""
	}
	for i, text := range d.Does {
		if i == 0 {
			out.Head = l.format(text)
		} else {
			out.Details = append(out.Details, l.format(text))
		}
	}
	for _, text := range d.Warnings {
		out.Warnings = append(out.Warnings, l.format(text))
	}
	return out
}

// format returns t in the page's language.
func (l locale) format(t explain.Text) string { return t.In(l.chinese, l.term) }

func (l locale) formatAll(texts []explain.Text) (out []string) {
	for _, t := range texts {
		out = append(out, l.format(t))
	}
	return out
}

func (c *Console) explainer(v *visit, subjects ...*explain.Subject) (*explain.Explainer, error) {
	openings, err := client.LoadOpenings(c.openingsPath)
	if err != nil {
		return nil, err
	}
	return explain.New(v.Context(), c.node, openings, subjects...)
}

type hubCommandView struct {
	Deed   effectView // the command's effects; Head is empty until Fields are filled in
	Action string
	Read   string  // see valuesHash
	Fields []field // editable fields
	Fixed  []field // read-only fields
	// Missing is the number of further signatures needed. Keys lists the keys that the user can
	// choose as cosigners, and is empty if every key must sign.
	Missing int
	Keys    []cosignerChoice
	Fault   *errorView
}

func (v *visit) showHubCommand(cmd *hubCommand) error {
	c := v.console
	page := hubCommandView{Action: cmd.action, Read: cmd.valuesHash(), Fields: cmd.fields, Fault: v.explainError(cmd.err)}
	if cmd.params != nil {
		explainer, err := c.explainer(v)
		if err != nil {
			return err
		}
		effect, err := explainer.Command(v.Context(), &risk.Command{Params: cmd.params}, nil)
		if err != nil {
			return err
		}
		page.Deed = v.newEffectView(&effect)
		page.Deed.Warnings = append(page.Deed.Warnings, cmd.notes...)
		page.Deed.Change = c.ruleChanges(v, cmd.params)
	}
	for _, f := range cmd.hidden {
		if !slices.ContainsFunc(cmd.fields, func(editable field) bool { return editable.Name == f.Name }) {
			page.Fixed = append(page.Fixed, f)
		}
	}
	if cmd.trial != nil {
		page.Deed.Trial = cmd.trial.Text
	}
	if cmd.needsQuorum {
		author, err := c.node.Author(v.Context())
		if err != nil {
			return err
		}
		candidates, err := c.findCosignerSet(v, author)
		if err != nil && cmd.err == nil {
			cmd.err, page.Fault = err, v.explainError(err)
		}
		page.Missing, page.Keys = max(0, candidates.missingCount), candidates.choices()
	}
	status := http.StatusOK
	if cmd.err != nil {
		status = httpStatus(cmd.err)
	}
	return v.show(status, "order.html", cmd.Title, cmd.url(), page)
}

// ruleChanges compares the active rules with the rule set that a command activates. It returns nil
// for other commands. It also returns nil if either set is unreadable, because that must not
// prevent a rollback.
func (c *Console) ruleChanges(v *visit, params risk.Params) *diffView {
	var from, to uint32
	switch p := params.(type) {
	case *risk.RestoreRules:
		from, to = p.From, p.To
	case *risk.ActivateRules:
		sets, err := c.node.RuleSets(v.Context())
		if err != nil {
			return nil
		}
		from, to = sets.Active, p.Version
	}
	if from == 0 || to == 0 {
		return nil
	}
	_, before, err := c.readRuleSet(v, from)
	if err != nil {
		return nil
	}
	_, after, err := c.readRuleSet(v, to)
	if err != nil {
		return nil
	}
	return v.diffRuleSets(before, after)
}

// cosignerSet describes the hub's signing keys that are not in the user's profile.
type cosignerSet struct {
	missingCount int       // signatures still needed; may be zero or negative
	inUse        []risk.ID // all keys that can sign
	defaultKeys  []risk.ID // used if the user selects none
}

// cosignerChoice is a key that the user can select as a cosigner.
type cosignerChoice struct {
	ID    string
	Usual bool
}

// choices returns the keys that the user can select as cosigners. It returns nil if there is no
// choice to make, because either every key must sign or no further signature is needed.
func (k cosignerSet) choices() (signers []cosignerChoice) {
	if k.missingCount <= 0 || len(k.inUse) <= k.missingCount {
		return nil
	}
	for _, id := range k.inUse {
		signers = append(signers, cosignerChoice{ID: id.String(), Usual: len(k.defaultKeys) == k.missingCount && slices.Contains(k.defaultKeys, id)})
	}
	return signers
}

// findCosignerSet returns the keys that can cosign for author. It fails if there are too few to
// reach the threshold.
func (c *Console) findCosignerSet(v *visit, author *client.Author) (set cosignerSet, err error) {
	network, err := c.node.Network(v.Context())
	if err != nil {
		return set, err
	}
	institutions, err := c.node.Institutions(v.Context())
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
	inUse, err := client.KeysInUse(institutionKeys, now)
	if err != nil {
		return set, err
	}
	set.defaultKeys = client.FirstSigners(institutionKeys, ownKeys, int(network.Threshold), now)
	set.inUse = slices.DeleteFunc(inUse, func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	if set.missingCount = int(network.Threshold) - len(ownKeys); set.missingCount > len(set.inUse) {
		return cosignerSet{}, errors.New(v.translate("keys: %d more must sign, and only %d other keys are in use; have a key added (risknet key add)", set.missingCount, len(set.inUse)))
	}
	return set, nil
}

// cosigners returns the keys that must sign after author, or nil if author's own keys suffice.
func (c *Console) cosigners(v *visit, author *client.Author) ([]risk.ID, error) {
	candidates, err := c.findCosignerSet(v, author)
	if err != nil || candidates.missingCount <= 0 {
		return nil, err
	}
	if len(candidates.inUse) == candidates.missingCount {
		return candidates.inUse, nil
	}
	var selected []risk.ID
	for _, text := range v.PostForm["cosigner"] {
		id, err := risk.ParseID(text)
		if err == nil && slices.Contains(candidates.inUse, id) && !slices.Contains(selected, id) {
			selected = append(selected, id)
		}
	}
	if len(v.PostForm["cosigner"]) == 0 {
		selected = candidates.defaultKeys
	}
	if len(selected) != candidates.missingCount {
		return nil, errors.New(v.translate("cosigner: choose who signs next: %d of the keys", candidates.missingCount))
	}
	return selected, nil
}

// signHubCommand signs a command and sends it. If others must sign too, the node stores the command
// as a draft until they have signed.
func (c *Console) signHubCommand(v *visit, cmd *hubCommand) error {
	if postedHash := v.PostForm.Get("read"); cmd.params == nil || len(cmd.fields) > 0 && postedHash != cmd.valuesHash() {
		if postedHash == "" && cmd.err == nil { // the user asked for a fresh preview
			return v.redirect(cmd.url())
		}
		cmd.err = cmp.Or(cmd.err, errFieldsChanged)
		return v.showHubCommand(cmd)
	}
	send := func(author *client.Author) error {
		_, err := author.Do(v.Context(), cmd.params, nil, nil)
		if err == nil && cmd.afterSend != nil {
			err = cmd.afterSend(v.Context())
		}
		return err
	}
	err := c.submitHubCommand(v, cmd, send)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Result == risk.NeedsCosigner.String() && !cmd.needsQuorum {
		cmd.needsQuorum, cmd.hidden = true, append(cmd.hidden, field{Name: "quorate", Value: "yes"}) // retry with cosigners
	}
	if err != nil {
		cmd.err = err
		return v.showHubCommand(cmd)
	}
	return nil
}

// draftComment returns the user's comment for a draft. For a draft about an institution, it appends
// that institution's line from openings.txt. The line proves which name belongs to the reporter id,
// and the second signer may not have it yet.
func (c *Console) draftComment(v *visit, draft *client.CommandDraft) string {
	comment := strings.TrimSpace(v.PostForm.Get("why"))
	reporter := risk.ID{}
	commands, _ := draft.Commands()
	switch p := commands[0].Params.(type) {
	case *risk.Advance:
		reporter = p.Reporter
	case *risk.SetPurposes:
		reporter = p.Reporter
	case *risk.Admit:
		reporter = p.Reporter
	}
	openings, _ := client.LoadOpenings(c.openingsPath)
	for _, o := range openings {
		if fullComment := strings.TrimSpace(comment + "\n" + o.String()); o.Reporter == reporter && len(fullComment) <= risk.MaxTextBytes {
			return fullComment
		}
	}
	return comment
}

// saveOpenings copies the openings in a draft's comment to openings.txt, if they match the ledger.
// An opening is a line that proves which name belongs to a reporter id; see draftComment.
func (c *Console) saveOpenings(v *visit, draft *client.CommandDraft) error {
	draftOpenings, _ := client.ParseOpenings(draft.Comment)
	if len(draftOpenings) == 0 || c.openingsPath == "" {
		return nil
	}
	institutions, err := c.node.Institutions(v.Context())
	if err != nil {
		return err
	}
	for _, o := range draftOpenings {
		if slices.ContainsFunc(institutions, o.Matches) {
			if err := client.AddOpening(c.openingsPath, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// submitHubCommand calls send and redirects to the next page. If more signatures are needed, the
// command is saved on the node as a draft instead of being sent. On error, submitHubCommand writes
// no response.
func (c *Console) submitHubCommand(v *visit, cmd *hubCommand, send func(*client.Author) error) error {
	author, err := v.author()
	if err != nil {
		return err
	}
	if cmd.needsQuorum {
		cosigners, err := c.cosigners(v, author)
		if err != nil {
			return err
		}
		if len(cosigners) > 0 {
			author = author.Drafting(cosigners...)
			author.AttachTrial(cmd.trial)
		}
	}
	err = send(author)
	draftedErr, isDraft := errors.AsType[*client.DraftedError](err)
	switch {
	case isDraft: // the draft is saved below
	case err != nil:
		return err
	default:
		return v.redirect(cmd.resultURL)
	}
	draftedErr.Draft.Comment = c.draftComment(v, draftedErr.Draft)
	if err := c.node.PutDraft(v.Context(), draftedErr.Draft); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return v.redirect("drafts/" + draftedErr.Draft.ID().String())
}
