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

// sendTimeout is the time for which a page tries to send a command.
const sendTimeout = 20 * time.Second

// author returns an author that signs commands for the profile, and tries to send them for
// sendTimeout.
func (v *visit) author() (*client.Author, error) {
	author, err := v.console.node.Author(v.Context())
	if err == nil {
		author.Patience = sendTimeout
	}
	return author, err
}

// hubOrder is a command that affects the whole network. Before a person signs it, a page describes
// its effects. The second signer reads the same description.
type hubOrder struct {
	params      risk.Params
	needsQuorum bool               // several keys of the hub must sign
	trial       *client.DraftTrial // trial of the rule set in this console; nil if there was none
	Title       string
	action      string   // address of the page that shows and signs the command
	back        string   // address of the page that shows the result
	hidden      []field  // all values of the command, in hidden fields
	fields      []field  // the values that a person can change
	notes       []string // warnings that package explain does not have
	fault       error
	afterSend   func(context.Context) error // called after the network has accepted it; or nil
}

// valuesHash returns a hash of the values and notes on the page. The button that signs sends it
// back. If a value was changed after the page was shown, the hash differs, and nothing is signed.
func (o *hubOrder) valuesHash() string {
	hash := sha256.New()
	for _, f := range o.hidden {
		if f.Name != "quorate" {
			fmt.Fprintf(hash, "%q=%q\n", f.Name, f.Value)
		}
	}
	fmt.Fprintf(hash, "%q", o.notes)
	return hex.EncodeToString(hash.Sum(nil))
}

// address returns the address of the page that shows the order.
func (o *hubOrder) address() string {
	values := url.Values{}
	for _, f := range o.hidden {
		if f.Name != "active" && f.Name != "quorate" {
			values.Add(f.Name, f.Value)
		}
	}
	return address(o.action, values)
}

var errFieldsChanged = errors.New("fields: were changed, so nothing is signed yet; read what the command does now, and sign then")

// deedView describes the effects of a command.
type deedView struct {
	Head     string
	Details  []string
	Warnings []string
	Set      uint32 // rule set that becomes active for the first time; 0 for none
	Trial    string
	CanTry   bool      // the command can be tried on past payments
	Change   *diffView // changed rules; nil if there are none or a set is unreadable
}

func (l locale) deedOf(d *explain.Deed) deedView {
	out := deedView{Set: d.Set, Trial: d.Trial, CanTry: d.Trial != ""}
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

// format returns a text in the language of the page.
func (l locale) format(t explain.Text) string { return t.In(l.chinese, l.term) }

func (l locale) formatAll(texts []explain.Text) (out []string) {
	for _, t := range texts {
		out = append(out, l.format(t))
	}
	return out
}

func (c *Console) explainer(v *visit, subjects ...*explain.Subject) (*explain.Explainer, error) {
	openings, err := client.LoadOpenings(c.openings)
	if err != nil {
		return nil, err
	}
	return explain.New(v.Context(), c.node, openings, subjects...)
}

type orderView struct {
	Deed   deedView // Head is empty until the person has filled in the fields
	Action string
	Read   string  // see valuesHash
	Fields []field // fields that the person can change
	Fixed  []field // fields that the person cannot change
	// Missing is the number of other persons who have to sign. Keys are the keys from which the
	// next signers are chosen. It is empty if all keys have to sign.
	Missing int
	Keys    []nextSigner
	Fault   *fault
}

func (v *visit) showOrder(order *hubOrder) error {
	c := v.console
	page := orderView{Action: order.action, Read: order.valuesHash(), Fields: order.fields, Fault: v.faultOf(order.fault)}
	if order.params != nil {
		explainer, err := c.explainer(v)
		if err != nil {
			return err
		}
		deed, err := explainer.Command(v.Context(), &risk.Command{Params: order.params}, nil)
		if err != nil {
			return err
		}
		page.Deed = v.deedOf(&deed)
		page.Deed.Warnings = append(page.Deed.Warnings, order.notes...)
		page.Deed.Change = c.changeOf(v, order.params)
	}
	for _, f := range order.hidden {
		if !slices.ContainsFunc(order.fields, func(open field) bool { return open.Name == f.Name }) {
			page.Fixed = append(page.Fixed, f)
		}
	}
	if order.trial != nil {
		page.Deed.Trial = order.trial.Text
	}
	if order.needsQuorum {
		author, err := c.node.Author(v.Context())
		if err != nil {
			return err
		}
		others, err := c.otherKeys(v, author)
		if err != nil && order.fault == nil {
			order.fault, page.Fault = err, v.faultOf(err)
		}
		page.Missing, page.Keys = max(0, others.missingCount), others.choices()
	}
	status := http.StatusOK
	if order.fault != nil {
		status = statusOf(order.fault)
	}
	return v.show(status, "order.html", order.Title, order.address(), page)
}

// changeOf compares the active rules with the rule set that a command activates. It returns nil for
// other commands, and if this program cannot read one of the sets. Such a set can still be
// restored.
func (c *Console) changeOf(v *visit, params risk.Params) *diffView {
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
	_, before, err := c.readSet(v, from)
	if err != nil {
		return nil
	}
	_, after, err := c.readSet(v, to)
	if err != nil {
		return nil
	}
	return v.diffOf(before, after)
}

// otherKeys has the keys of the hub that can sign in addition to the keys of the author.
type otherKeys struct {
	missingCount int       // how many of them must sign; 0 or less if none must
	inUse        []risk.ID // all keys that can sign
	defaultKeys  []risk.ID // chosen if the person chooses none; see [client.FirstSigners]
}

// nextSigner is a key that a person can choose as the next signer.
type nextSigner struct {
	ID    string
	Usual bool
}

// choices returns the keys from which a person chooses the next signers. It returns none if all of
// them must sign, or if no other key must.
func (k otherKeys) choices() (list []nextSigner) {
	if k.missingCount <= 0 || len(k.inUse) <= k.missingCount {
		return nil
	}
	for _, id := range k.inUse {
		list = append(list, nextSigner{ID: id.String(), Usual: len(k.defaultKeys) == k.missingCount && slices.Contains(k.defaultKeys, id)})
	}
	return list
}

// otherKeys finds the keys that can sign beside the author's. It is an error if too few are in use.
func (c *Console) otherKeys(v *visit, author *client.Author) (k otherKeys, err error) {
	network, err := c.node.Network(v.Context())
	if err != nil {
		return k, err
	}
	institutions, err := c.node.Institutions(v.Context())
	if err != nil {
		return k, err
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
		return k, err
	}
	k.defaultKeys = client.FirstSigners(institutionKeys, ownKeys, int(network.Threshold), now)
	k.inUse = slices.DeleteFunc(inUse, func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	if k.missingCount = int(network.Threshold) - len(ownKeys); k.missingCount > len(k.inUse) {
		return otherKeys{}, errors.New(v.translate("keys: %d more must sign, and only %d other keys are in use; have a key added (risknet key add)", k.missingCount, len(k.inUse)))
	}
	return k, nil
}

// cosigners returns the keys that sign a command after the author. It returns none if the author's
// own keys are enough.
func (c *Console) cosigners(v *visit, author *client.Author) ([]risk.ID, error) {
	others, err := c.otherKeys(v, author)
	if err != nil || others.missingCount <= 0 {
		return nil, err
	}
	if len(others.inUse) == others.missingCount {
		return others.inUse, nil
	}
	var chosen []risk.ID
	for _, text := range v.PostForm["cosigner"] {
		id, err := risk.ParseID(text)
		if err == nil && slices.Contains(others.inUse, id) && !slices.Contains(chosen, id) {
			chosen = append(chosen, id)
		}
	}
	if len(v.PostForm["cosigner"]) == 0 {
		chosen = others.defaultKeys
	}
	if len(chosen) != others.missingCount {
		return nil, errors.New(v.translate("cosigner: choose who signs next: %d of the keys", others.missingCount))
	}
	return chosen, nil
}

// signOrder signs a command and sends it. If others must sign too, the node stores it as a draft
// until they have signed.
func (c *Console) signOrder(v *visit, order *hubOrder) error {
	if read := v.PostForm.Get("read"); order.params == nil || len(order.fields) > 0 && read != order.valuesHash() {
		if read == "" && order.fault == nil { // the person has asked to read it again
			return v.redirect(order.address())
		}
		order.fault = cmp.Or(order.fault, errFieldsChanged)
		return v.showOrder(order)
	}
	send := func(author *client.Author) error {
		_, err := author.Do(v.Context(), order.params, nil, nil)
		if err == nil && order.afterSend != nil {
			err = order.afterSend(v.Context())
		}
		return err
	}
	err := c.carryOut(v, order, send)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Result == risk.NeedsCosigner.String() && !order.needsQuorum {
		order.needsQuorum, order.hidden = true, append(order.hidden, field{Name: "quorate", Value: "yes"}) // more signatures needed
	}
	if err != nil {
		order.fault = err
		return v.showOrder(order)
	}
	return nil
}

// commentOf returns the person's comment on a draft. If the draft is about an institution, it adds
// the institution's line of openings.txt, because the second signer's file can lack it.
func (c *Console) commentOf(v *visit, draft *client.CommandDraft) string {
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
	openings, _ := client.LoadOpenings(c.openings)
	for _, o := range openings {
		if fullComment := strings.TrimSpace(comment + "\n" + o.String()); o.Reporter == reporter && len(fullComment) <= risk.MaxTextBytes {
			return fullComment
		}
	}
	return comment
}

// saveOpenings adds the names in a draft's comment to openings.txt, if the ledger proves them.
func (c *Console) saveOpenings(v *visit, draft *client.CommandDraft) error {
	draftOpenings, _ := client.OpeningsIn(draft.Comment)
	if len(draftOpenings) == 0 || c.openings == "" {
		return nil
	}
	list, err := c.node.Institutions(v.Context())
	if err != nil {
		return err
	}
	for _, o := range draftOpenings {
		if slices.ContainsFunc(list, o.Opens) {
			if err := client.AddOpening(c.openings, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// carryOut calls send with an author, and then redirects to the next page. If other keys must sign
// too, it first saves the command as a draft at the node. If it returns an error, the caller has to
// answer the request.
func (c *Console) carryOut(v *visit, order *hubOrder, send func(*client.Author) error) error {
	author, err := v.author()
	if err != nil {
		return err
	}
	if order.needsQuorum {
		cosigners, err := c.cosigners(v, author)
		if err != nil {
			return err
		}
		if len(cosigners) > 0 {
			author = author.Drafting(cosigners...)
			author.NoteTrial(order.trial)
		}
	}
	err = send(author)
	draftedErr, isDraft := errors.AsType[*client.DraftedError](err)
	switch {
	case isDraft: // the draft is saved below
	case err != nil:
		return err
	default:
		return v.redirect(order.back)
	}
	draftedErr.Draft.Comment = c.commentOf(v, draftedErr.Draft)
	if err := c.node.PutDraft(v.Context(), draftedErr.Draft); err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return v.redirect("drafts/" + draftedErr.Draft.ID().String())
}
