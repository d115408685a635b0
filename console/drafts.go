package console

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// draftsPerPage is the number of drafts (commands that still need signatures) on a page. A node
// stores 64 at most.
const draftsPerPage = 20

// draftRow is a draft that the node stores.
type draftRow struct {
	ID, Head, Author, Comment, Fault string
	Warnings                         int
	SignedBy, ToSign                 []signerView
	Ends                             int64  // when the draft expires, in Unix ms
	Left                             string // time left until the draft expires
	Mine                             bool   // a key of the profile still has to sign
	Ready                            bool   // all have signed
}

// signerView is a key of the hub.
type signerView struct {
	Key      string
	Mine     bool // the profile has the key
	IsOwnKey bool // it is the person's own key, and not another key of the profile
}

type draftsView struct {
	Rows  []draftRow
	Done  string // ledger size after the last draft was sent
	Fault *fault
	pager
}

func (c *Console) draftsPage(v *visit) error { return c.showDrafts(v, nil) }

func (c *Console) showDrafts(v *visit, fault error) error {
	rows, page, err := c.readDrafts(v, draftsPerPage)
	if err != nil {
		return err
	}
	view := &draftsView{Rows: rows, pager: page, Fault: v.faultOf(fault)}
	if size := v.URL.Query().Get("done"); isNumber(size) {
		view.Done = size
	}
	status := http.StatusOK
	if fault != nil {
		status = statusOf(fault)
	}
	return v.show(status, "drafts.html", "Second signatures", "drafts", view)
}

func (c *Console) readDrafts(v *visit, rows int) (out []draftRow, page pager, err error) {
	list, err := c.node.Drafts(v.Context())
	if err != nil {
		return nil, page, err
	}
	if page, err = v.newPager("drafts", len(list), rows); err != nil || len(list) == 0 {
		return nil, page, err
	}
	ownKeys, err := c.ownKeys()
	if err != nil {
		return nil, page, err
	}
	for _, draft := range list[page.from:page.to] {
		out = append(out, c.draftRow(v, draft, ownKeys))
	}
	return out, page, nil
}

// ownKeys returns the ids of the profile's keys. The first one is the person's own.
func (c *Console) ownKeys() ([]risk.ID, error) {
	signer, err := c.node.Cosigner()
	if err != nil {
		return nil, err
	}
	return signer.KeyIDs(), nil
}

// draftRow explains a draft with the present data of the network, which may have changed since the
// draft was written.
func (c *Console) draftRow(v *visit, draft client.KeptDraft, ownKeys []risk.ID) draftRow {
	row := draftRow{ID: draft.ID}
	if draft.Err != nil {
		row.Fault = draft.Err.Error()
		return row
	}
	row.addSigners(v, draft.Draft, ownKeys)
	explainer, err := c.explainer(v)
	var deeds []explain.Deed
	if err == nil {
		deeds, err = explainer.Draft(v.Context(), draft.Draft)
	}
	if err != nil {
		row.Fault = err.Error()
		return row
	}
	row.Author = v.format(explainer.Who(draft.Draft.Author()))
	row.Head = v.deedOf(&deeds[0]).Head
	for i := range deeds {
		row.Warnings += len(deeds[i].Warnings)
	}
	return row
}

// addSigners fills in which keys have signed, and which are missing.
func (r *draftRow) addSigners(v *visit, draft *client.CommandDraft, ownKeys []risk.ID) {
	signerViews := func(ids []risk.ID) (out []signerView) {
		for _, id := range ids {
			out = append(out, signerView{id.String(), slices.Contains(ownKeys, id), len(ownKeys) > 0 && id == ownKeys[0]})
		}
		return out
	}
	signedKeys, missingKeys := draft.Signers()
	r.SignedBy, r.ToSign = signerViews(signedKeys), signerViews(missingKeys)
	_, r.Comment = client.OpeningsIn(draft.Comment)
	r.Ready, r.Mine = len(missingKeys) == 0, slices.ContainsFunc(r.ToSign, func(s signerView) bool { return s.Mine })
	r.Ends, r.Left = draft.EndsAt().UnixMilli(), v.timeLeftText(wallclock.Until(draft.EndsAt()))
}

// timeLeftText writes the time that is left in hours and minutes.
func (l locale) timeLeftText(d time.Duration) string {
	if d <= 0 {
		return l.translate("expired")
	}
	return l.translate("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}

func (c *Console) draftsSheet(v *visit) error {
	rows, _, err := c.readDrafts(v, sheetRows)
	if err != nil {
		return err
	}
	sheet := [][]string{{v.translate("Draft"), v.translate("What it does"), v.translate("In the name of"), v.translate("Comment"), v.translate("Signed by"), v.translate("Still to sign"), v.translate("Valid until")}}
	for _, r := range rows {
		head := r.Head
		if r.Fault != "" {
			head = r.Fault
		}
		sheet = append(sheet, []string{r.ID, head, r.Author, r.Comment, keysText(r.SignedBy), keysText(r.ToSign), formatTime(r.Ends)})
	}
	return v.sendSheet("drafts", sheet)
}

func keysText(list []signerView) string {
	var keys []string
	for _, s := range list {
		keys = append(keys, s.Key)
	}
	return strings.Join(keys, " ")
}

// draftView is one draft with all its effects. If they cannot be explained, the person cannot sign
// it.
type draftView struct {
	draftRow
	Deeds []draftedDeed
	// Read is a hash of the commands that the page shows. The button to sign sends Read back. If
	// the node has other commands by then, the hash differs and nothing is signed.
	Read           string
	Subject        subjectRow
	Choice         subjectChoice
	HasOnlyTokens  bool // the draft has tokens (keyed hashes), and no identifiers
	Problem        *fault
	Waits          bool // the person has signed, and other signatures are missing
	HasSeveralKeys bool // the profile has several keys
}

// draftedDeed describes the effect of one command in a draft.
type draftedDeed struct {
	deedView
	OwnTrial string // result of a trial in this console; empty without one
}

func (c *Console) describeDeed(v *visit, deed *explain.Deed, params risk.Params) draftedDeed {
	described := draftedDeed{deedView: v.deedOf(deed)}
	described.Change = c.changeOf(v, params)
	if described.Set == 0 {
		return described
	}
	if source, err := c.node.RuleSource(v.Context(), described.Set); err == nil {
		if ownTrial := c.trialOf(source); ownTrial != nil && ownTrial.Text != described.Trial {
			described.OwnTrial = ownTrial.Text
		}
	}
	return described
}

func (c *Console) draftPage(v *visit) error { return c.showDraft(v, nil, subjectRow{}) }

func (c *Console) showDraft(v *visit, fault error, subject subjectRow) error {
	draft, err := c.findDraft(v)
	if err != nil {
		return err
	}
	ownKeys, err := c.ownKeys()
	if err != nil {
		return err
	}
	page := &draftView{draftRow: draftRow{ID: draft.ID().String()}, Read: hashCommands(draft), Subject: subject, Choice: identifierChoices, HasSeveralKeys: len(ownKeys) > 1}
	page.addSigners(v, draft, ownKeys)
	deeds, author, err := c.explainDraft(v, draft, subject, nil)
	if fault == nil {
		fault = err
	}
	if err != nil { // nobody should sign a draft that cannot be explained
		page.Mine, page.Ready = false, false
	}
	page.Author, page.Problem = author, v.faultOf(fault)
	page.Waits = fault == nil && !page.Mine && !page.Ready && slices.ContainsFunc(page.SignedBy, func(s signerView) bool { return s.Mine })
	commands, _ := draft.Commands()
	for i := range deeds {
		page.Deeds = append(page.Deeds, c.describeDeed(v, &deeds[i], commands[i].Params))
	}
	page.HasOnlyTokens = slices.ContainsFunc(commands, func(command *risk.Command) bool { return len(command.Items) > 0 })
	status := http.StatusOK
	if fault != nil {
		status = statusOf(fault)
	}
	return v.show(status, "draft.html", "A command for a second signature", "drafts/"+page.ID, page)
}

// explainDraft explains a draft, as `risknet sign` does before it asks for a signature. It returns
// an error if the draft is not about the given subject.
func (c *Console) explainDraft(v *visit, draft *client.CommandDraft, subject subjectRow, reader *client.Profile) ([]explain.Deed, string, error) {
	var expected []*explain.Subject
	if subject.Value != "" {
		kind, err := risk.ParseKind(subject.Kind)
		if err != nil {
			return nil, "", fmt.Errorf("kind: %w", err)
		}
		keys, err := c.node.FreshKeyring(v.Context())
		if err != nil {
			return nil, "", err
		}
		tokens, err := keys.Listed(kind, subject.Value)
		if err != nil {
			return nil, "", err
		}
		expected = append(expected, &explain.Subject{Text: subject.Value, Asked: tokens})
	}
	explainer, err := c.explainer(v, expected...)
	if err != nil {
		return nil, "", err
	}
	explainer.ReaderProfile = reader
	author := v.format(explainer.Who(draft.Author()))
	deeds, err := explainer.Draft(v.Context(), draft)
	if err != nil {
		return nil, author, draftError(err)
	}
	return deeds, author, explainer.AllMet()
}

// draftError puts the field "draft" before an error that names no field. Errors of nodes name a
// field themselves.
func draftError(err error) error {
	if first, _, _ := strings.Cut(err.Error(), " "); strings.HasSuffix(first, ":") {
		return err
	}
	return fmt.Errorf("draft: it %w", err)
}

func (c *Console) findDraft(v *visit) (*client.CommandDraft, error) {
	list, err := c.node.Drafts(v.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(list, func(d client.KeptDraft) bool { return d.ID == v.PathValue("id") })
	switch {
	case index < 0:
		return nil, errors.New(v.translate("draft: the node does not have it any more; it was sent or removed, or it has expired"))
	case list[index].Err != nil:
		return nil, fmt.Errorf("draft: it %w", list[index].Err)
	}
	return list[index].Draft, nil
}

// hashCommands returns a hash of all commands that the person signs with a draft.
func hashCommands(d *client.CommandDraft) string {
	hash := sha256.New()
	_, signed := d.Commands()
	for _, command := range signed {
		id := command.ID()
		_, _ = hash.Write(id[:])
	}
	return hex.EncodeToString(hash.Sum(nil))
}

func (c *Console) handleDraft(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	subject := subjectRow{Kind: v.PostForm.Get("kind"), Value: strings.TrimSpace(v.PostForm.Get("value"))}
	action := v.PostForm.Get("do")
	if action == "compare" {
		return c.showDraft(v, nil, subject)
	}
	draft, err := c.findDraft(v)
	if err != nil {
		return err
	}
	if v.PostForm.Get("read") != hashCommands(draft) {
		return c.showDraft(v, errors.New(v.translate("draft: it has changed since you read it; read it again before you sign it")), subject)
	}
	if action == "remove" {
		if err := c.node.RemoveDraft(v.Context(), draft.ID().String()); err != nil {
			return err
		}
		return v.redirect("drafts")
	}
	size, err := c.signDraft(v, draft, subject, action)
	switch {
	case err != nil && size > 0: // it was sent, so the node can have removed it
		return c.showDrafts(v, err)
	case err != nil:
		return c.showDraft(v, err, subject)
	case size > 0:
		return v.redirect(fmt.Sprintf("drafts?done=%d", size))
	}
	return v.redirect("drafts/" + draft.ID().String())
}

// signDraft signs a draft, sends it, or does both. It returns the ledger size after sending, or
// zero if it has not sent the draft.
func (c *Console) signDraft(v *visit, draft *client.CommandDraft, subject subjectRow, action string) (size uint64, err error) {
	if _, _, err := c.explainDraft(v, draft, subject, nil); err != nil {
		return 0, err
	}
	signer, err := c.node.Cosigner()
	if err != nil {
		return 0, err
	}
	signer.Patience = sendTimeout
	if action != "send" {
		if err := signer.Cosign(draft); err != nil {
			return 0, draftError(err)
		}
		if err := c.node.PutDraft(v.Context(), draft); err != nil {
			return 0, err
		}
	}
	if _, missing := draft.Signers(); action == "sign" || len(missing) > 0 {
		return 0, c.saveOpenings(v, draft)
	}
	receipts, err := draft.Send(v.Context(), signer)
	if sentBefore, ok := errors.AsType[*client.SentBeforeError](err); ok {
		err, receipts = nil, append(receipts, sentBefore.Receipt)
	}
	if err != nil {
		return 0, err
	}
	refusal := ""
	for _, receipt := range receipts {
		size = max(size, receipt.Leaf+1)
		for _, outcome := range receipt.Outcomes {
			if outcome.Refusal != "" {
				refusal = outcome.Refusal
			}
		}
	}
	if err := errors.Join(c.node.RemoveDraft(v.Context(), draft.ID().String()), c.saveOpenings(v, draft)); err != nil {
		return size, err
	}
	if refusal != "" {
		return size, errors.New(v.translate("draft: it was sent, and the network refused a part of it: %s", v.refusal(refusal)))
	}
	return size, nil
}

// uploadDraft stores an uploaded draft on the node, where people can read and sign it.
func (c *Console) uploadDraft(v *visit) error {
	text, _, err := v.upload("file", maxForm)
	if err == nil && len(text) == 0 {
		err = errors.New(v.translate("file: is missing; choose the draft that you were given"))
	}
	var draft *client.CommandDraft
	if err == nil {
		if draft, err = client.ParseCommandDraft(text); err != nil {
			err = fmt.Errorf("file: it %w", err)
		}
	}
	if err == nil {
		_, _, err = c.explainDraft(v, draft, subjectRow{}, nil)
	}
	if err == nil {
		err = c.node.PutDraft(v.Context(), draft)
	}
	if err != nil {
		return c.showDrafts(v, err)
	}
	return v.redirect("drafts/" + draft.ID().String())
}
