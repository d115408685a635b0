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

// draftsPerPage is the page size of the list of drafts. A draft is a command that is still
// collecting signatures. A node stores up to 64 drafts.
const draftsPerPage = 20

// draftRow is one draft in the list.
type draftRow struct {
	ID, Head, Author, Comment, Fault string
	Warnings                         int
	SignedBy, ToSign                 []signerView
	Ends                             int64  // when the draft expires, in Unix ms
	Left                             string // time left until the draft expires
	Mine                             bool   // this profile's signature is still missing
	Ready                            bool   // all signatures are present
}

// signerView is one of the hub's signing keys.
type signerView struct {
	Key      string
	Mine     bool // the key is in this profile
	IsOwnKey bool // the user's own key, which is the profile's first
}

type draftsView struct {
	Rows  []draftRow
	Done  string // ledger size, shown after the user has sent a draft
	Fault *errorView
	pager
}

func (c *Console) draftsPage(v *visit) error { return c.showDrafts(v, nil) }

func (c *Console) showDrafts(v *visit, formErr error) error {
	rows, page, err := c.readDrafts(v, draftsPerPage)
	if err != nil {
		return err
	}
	view := &draftsView{Rows: rows, pager: page, Fault: v.explainError(formErr)}
	if size := v.URL.Query().Get("done"); isNumber(size) {
		view.Done = size
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "drafts.html", "Second signatures", "drafts", view)
}

func (c *Console) readDrafts(v *visit, pageSize int) (rows []draftRow, page pager, err error) {
	drafts, err := c.node.Drafts(v.Context())
	if err != nil {
		return nil, page, err
	}
	if page, err = v.newPager("drafts", len(drafts), pageSize); err != nil || len(drafts) == 0 {
		return nil, page, err
	}
	ownKeys, err := c.profileKeyIDs()
	if err != nil {
		return nil, page, err
	}
	for _, draft := range drafts[page.from:page.to] {
		rows = append(rows, c.draftRow(v, draft, ownKeys))
	}
	return rows, page, nil
}

// profileKeyIDs returns the ids of the profile's signing keys. The first is the user's own key.
func (c *Console) profileKeyIDs() ([]risk.ID, error) {
	signer, err := c.node.Cosigner()
	if err != nil {
		return nil, err
	}
	return signer.KeyIDs(), nil
}

// draftRow describes what a draft would do in the network's current state, which may have changed
// since the draft was written.
func (c *Console) draftRow(v *visit, draft client.StoredDraft, ownKeys []risk.ID) draftRow {
	row := draftRow{ID: draft.ID}
	if draft.Err != nil {
		row.Fault = draft.Err.Error()
		return row
	}
	row.addSigners(v, draft.Draft, ownKeys)
	explainer, err := c.explainer(v)
	var effects []explain.Effect
	if err == nil {
		effects, err = explainer.Draft(v.Context(), draft.Draft)
	}
	if err != nil {
		row.Fault = err.Error()
		return row
	}
	row.Author = v.format(explainer.NameInstitution(draft.Draft.Author()))
	row.Head = v.newEffectView(&effects[0]).Head
	for i := range effects {
		row.Warnings += len(effects[i].Warnings)
	}
	return row
}

// addSigners fills in which keys have signed and which have not.
func (r *draftRow) addSigners(v *visit, draft *client.CommandDraft, ownKeys []risk.ID) {
	signerViews := func(ids []risk.ID) (out []signerView) {
		for _, id := range ids {
			out = append(out, signerView{id.String(), slices.Contains(ownKeys, id), len(ownKeys) > 0 && id == ownKeys[0]})
		}
		return out
	}
	signedKeys, missingKeys := draft.Signers()
	r.SignedBy, r.ToSign = signerViews(signedKeys), signerViews(missingKeys)
	_, r.Comment = client.ParseOpenings(draft.Comment)
	r.Ready, r.Mine = len(missingKeys) == 0, slices.ContainsFunc(r.ToSign, func(s signerView) bool { return s.Mine })
	r.Ends, r.Left = draft.EndsAt().UnixMilli(), v.timeLeftText(wallclock.Until(draft.EndsAt()))
}

// timeLeftText formats d in hours and minutes.
func (l locale) timeLeftText(d time.Duration) string {
	if d <= 0 {
		return l.translate("expired")
	}
	return l.translate("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}

func (c *Console) draftsCSV(v *visit) error {
	rows, _, err := c.readDrafts(v, maxCSVRows)
	if err != nil {
		return err
	}
	table := [][]string{{v.translate("Draft"), v.translate("What it does"), v.translate("In the name of"), v.translate("Comment"), v.translate("Signed by"), v.translate("Still to sign"), v.translate("Valid until")}}
	for _, r := range rows {
		head := r.Head
		if r.Fault != "" {
			head = r.Fault
		}
		table = append(table, []string{r.ID, head, r.Author, r.Comment, joinKeys(r.SignedBy), joinKeys(r.ToSign), formatTime(r.Ends)})
	}
	return v.sendCSV("drafts", table)
}

func joinKeys(signers []signerView) string {
	var keys []string
	for _, s := range signers {
		keys = append(keys, s.Key)
	}
	return strings.Join(keys, " ")
}

// draftView is the page of one draft and its effects. The user can sign only if the console is able
// to describe those effects.
type draftView struct {
	draftRow
	Deeds []draftEffect
	// Read is a hash of the commands shown. The form posts it back, so that nothing is signed if
	// the draft has changed in the meantime.
	Read           string
	Subject        subjectRow
	Choice         subjectChoice
	HasOnlyTokens  bool // subjects appear only as hashes, not in clear text
	Problem        *errorView
	Waits          bool // the user has signed and is waiting for others
	HasSeveralKeys bool // the profile has several keys
}

// draftEffect describes the effect of one command in a draft.
type draftEffect struct {
	effectView
	OwnTrial string // result of a trial in this console; empty without one
}

func (c *Console) describeDraftEffect(v *visit, effect *explain.Effect, params risk.Params) draftEffect {
	view := draftEffect{effectView: v.newEffectView(effect)}
	view.Change = c.ruleChanges(v, params)
	if view.Set == 0 {
		return view
	}
	if source, err := c.node.RuleSource(v.Context(), view.Set); err == nil {
		if ownTrial := c.lastTrial(source); ownTrial != nil && ownTrial.Text != view.Trial {
			view.OwnTrial = ownTrial.Text
		}
	}
	return view
}

func (c *Console) draftPage(v *visit) error { return c.showDraft(v, nil, subjectRow{}) }

func (c *Console) showDraft(v *visit, formErr error, subject subjectRow) error {
	draft, err := c.findDraft(v)
	if err != nil {
		return err
	}
	ownKeys, err := c.profileKeyIDs()
	if err != nil {
		return err
	}
	page := &draftView{draftRow: draftRow{ID: draft.ID().String()}, Read: hashCommands(draft), Subject: subject, Choice: identifierChoices, HasSeveralKeys: len(ownKeys) > 1}
	page.addSigners(v, draft, ownKeys)
	effects, author, err := c.explainDraft(v, draft, subject, nil)
	if formErr == nil {
		formErr = err
	}
	if err != nil { // nobody should sign a draft that cannot be explained
		page.Mine, page.Ready = false, false
	}
	page.Author, page.Problem = author, v.explainError(formErr)
	page.Waits = formErr == nil && !page.Mine && !page.Ready && slices.ContainsFunc(page.SignedBy, func(s signerView) bool { return s.Mine })
	commands, _ := draft.Commands()
	for i := range effects {
		page.Deeds = append(page.Deeds, c.describeDraftEffect(v, &effects[i], commands[i].Params))
	}
	page.HasOnlyTokens = slices.ContainsFunc(commands, func(command *risk.Command) bool { return len(command.Items) > 0 })
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "draft.html", "A command for a second signature", "drafts/"+page.ID, page)
}

// explainDraft describes a draft's effects, as `risknet sign` does before signing. If subject is
// set, it fails unless the draft concerns that subject.
func (c *Console) explainDraft(v *visit, draft *client.CommandDraft, subject subjectRow, reader *client.Profile) ([]explain.Effect, string, error) {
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
		tokens, err := keys.ListingToken(kind, subject.Value)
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
	author := v.format(explainer.NameInstitution(draft.Author()))
	effects, err := explainer.Draft(v.Context(), draft)
	if err != nil {
		return nil, author, draftError(err)
	}
	return effects, author, explainer.VerifyExpectedSubjects()
}

// draftError prefixes err with the field name "draft", unless err already starts with a field name.
func draftError(err error) error {
	if firstWord, _, _ := strings.Cut(err.Error(), " "); strings.HasSuffix(firstWord, ":") {
		return err
	}
	return fmt.Errorf("draft: it %w", err)
}

func (c *Console) findDraft(v *visit) (*client.CommandDraft, error) {
	drafts, err := c.node.Drafts(v.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(drafts, func(d client.StoredDraft) bool { return d.ID == v.PathValue("id") })
	switch {
	case index < 0:
		return nil, errors.New(v.translate("draft: the node does not have it any more; it was sent or removed, or it has expired"))
	case drafts[index].Err != nil:
		return nil, fmt.Errorf("draft: it %w", drafts[index].Err)
	}
	return drafts[index].Draft, nil
}

// hashCommands returns a hash of all commands in a draft.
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
	case err != nil && size > 0: // the draft was sent, so its page may be gone
		return c.showDrafts(v, err)
	case err != nil:
		return c.showDraft(v, err, subject)
	case size > 0:
		return v.redirect(fmt.Sprintf("drafts?done=%d", size))
	}
	return v.redirect("drafts/" + draft.ID().String())
}

// signDraft signs a draft, sends it, or both, depending on action. It returns the ledger size after
// sending, or zero if nothing was sent.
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
		return size, errors.New(v.translate("draft: it was sent, and the network refused a part of it: %s", v.refusalText(refusal)))
	}
	return size, nil
}

// uploadDraft stores an uploaded draft on the node, where others can read and sign it.
func (c *Console) uploadDraft(v *visit) error {
	text, _, err := v.readFormFile("file", maxFormBytes)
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
