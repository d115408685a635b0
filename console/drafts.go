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
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// draftsPerPage is the page size of the list of drafts. A draft is a command that is still
// collecting signatures. A node stores up to 64 drafts.
const draftsPerPage = 20

// draftRow is one draft in the list.
type draftRow struct {
	ID, Summary, Author, Comment, Error string
	WarningCount                        int
	SignedBy, MissingSigners            []signerView
	ExpiresMS                           int64
	TimeLeft                            string
	NeedsOwnSignature                   bool
	IsFullySigned                       bool
}

// signerView is one of the hub's signing keys.
type signerView struct {
	Key         string
	IsInProfile bool
	IsOwnKey    bool // the user's own key, which is listed first in the profile
}

type draftsView struct {
	Rows           []draftRow
	SentLedgerSize string // size of the ledger, shown to confirm that a draft was sent
	Error          *errorView
	pager
}

func (c *Console) draftsPage(pc *pageContext) error { return c.showDrafts(pc, nil) }

func (c *Console) showDrafts(pc *pageContext, formErr error) error {
	rows, page, err := c.readDrafts(pc, draftsPerPage)
	if err != nil {
		return err
	}
	view := &draftsView{Rows: rows, pager: page, Error: pc.explainError(formErr)}
	if size := pc.URL.Query().Get("done"); isNumber(size) {
		view.SentLedgerSize = size
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "drafts.html", "Second signatures", "drafts", view)
}

func (c *Console) readDrafts(pc *pageContext, pageSize int) (rows []draftRow, page pager, err error) {
	drafts, err := c.node.Drafts(pc.Context())
	if err != nil {
		return nil, page, err
	}
	if page, err = pc.newPager("drafts", len(drafts), pageSize); err != nil || len(drafts) == 0 {
		return nil, page, err
	}
	ownKeys, err := c.profileKeyIDs()
	if err != nil {
		return nil, page, err
	}
	for _, draft := range drafts[page.from:page.to] {
		rows = append(rows, c.newDraftRow(pc, draft, ownKeys))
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

// newDraftRow describes what a draft would do in the network's current state, which may have
// changed since the draft was written.
func (c *Console) newDraftRow(pc *pageContext, draft client.StoredDraft, ownKeys []risk.ID) draftRow {
	row := draftRow{ID: draft.ID}
	if draft.Err != nil {
		row.Error = pc.errorText(draft.Err)
		return row
	}
	row.addSigners(pc, draft.Draft, ownKeys)
	explainer, err := c.newExplainer(pc)
	var effects []explain.Effect
	if err == nil {
		effects, err = explainer.Draft(pc.Context(), draft.Draft)
	}
	if err != nil {
		row.Error = pc.errorText(err)
		return row
	}
	row.Author = pc.format(explainer.NameInstitution(draft.Draft.Author()))
	row.Summary = pc.newEffectView(&effects[0]).Summary
	for i := range effects {
		row.WarningCount += len(effects[i].Warnings)
	}
	return row
}

// addSigners fills in which keys have signed and which have not.
func (r *draftRow) addSigners(pc *pageContext, draft *client.CommandDraft, ownKeys []risk.ID) {
	signerViews := func(ids []risk.ID) (out []signerView) {
		for _, id := range ids {
			out = append(out, signerView{id.String(), slices.Contains(ownKeys, id), len(ownKeys) > 0 && id == ownKeys[0]})
		}
		return out
	}
	signedKeys, missingKeys := draft.Signers()
	r.SignedBy, r.MissingSigners = signerViews(signedKeys), signerViews(missingKeys)
	_, r.Comment = client.ParseCommitmentOpenings(draft.Comment) // drops the institution names that draftComment appended
	r.IsFullySigned, r.NeedsOwnSignature = len(missingKeys) == 0, slices.ContainsFunc(r.MissingSigners, func(s signerView) bool { return s.IsInProfile })
	r.ExpiresMS, r.TimeLeft = draft.EndsAt().UnixMilli(), pc.timeLeftText(wallclock.Until(draft.EndsAt()))
}

// timeLeftText formats d in hours and minutes.
func (l locale) timeLeftText(d time.Duration) string {
	if d <= 0 {
		return l.translate("expired")
	}
	return l.translate("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}

func (c *Console) draftsCSV(pc *pageContext) error {
	rows, _, err := c.readDrafts(pc, maxCSVRows)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Draft"), pc.translate("What it does"), pc.translate("In the name of"), pc.translate("Comment"), pc.translate("Signed by"), pc.translate("Still to sign"), pc.translate("Valid until")}}
	for _, r := range rows {
		summary := r.Summary
		if r.Error != "" {
			summary = r.Error
		}
		table = append(table, []string{r.ID, summary, r.Author, r.Comment, joinKeys(r.SignedBy), joinKeys(r.MissingSigners), formatTime(r.ExpiresMS)})
	}
	return pc.sendCSV("drafts", table)
}

func joinKeys(signers []signerView) string {
	var keys []string
	for _, s := range signers {
		keys = append(keys, s.Key)
	}
	return strings.Join(keys, " ")
}

// draftView is the page that shows one draft and its effects. Signing is disabled if the console
// cannot describe the effects.
type draftView struct {
	draftRow
	Effects []draftEffect
	// CommandsHash is a hash of the commands shown. The form posts it back, so that nothing is
	// signed if the draft has changed in the meantime.
	CommandsHash   string
	Subject        subjectRow
	SubjectOptions subjectOptions
	HasOnlyTokens  bool // subjects appear only as keyed hashes, called tokens
	PageError      *errorView
	AwaitsOthers   bool // the user has signed and is waiting for others
	HasSeveralKeys bool // the profile has several keys
}

// draftEffect describes the effect of one command in a draft.
type draftEffect struct {
	effectView
	// OwnTrial is the result of the user's own test of new rules on past payments. It is set only
	// if the command activates those rules.
	OwnTrial string
}

func (c *Console) describeDraftEffect(pc *pageContext, effect *explain.Effect, params risk.Params) draftEffect {
	view := draftEffect{effectView: pc.newEffectView(effect)}
	view.RuleDiff = c.ruleChanges(pc, params)
	if view.NewRuleSet == 0 {
		return view
	}
	if source, err := c.node.RuleSource(pc.Context(), view.NewRuleSet); err == nil {
		if ownTrial := c.lastTrial(source); ownTrial != nil && ownTrial.Text != view.Trial {
			view.OwnTrial = ownTrial.Text
		}
	}
	return view
}

func (c *Console) draftPage(pc *pageContext) error { return c.showDraft(pc, nil, subjectRow{}) }

func (c *Console) showDraft(pc *pageContext, formErr error, subject subjectRow) error {
	draft, err := c.findDraft(pc)
	if err != nil {
		return err
	}
	ownKeys, err := c.profileKeyIDs()
	if err != nil {
		return err
	}
	page := &draftView{draftRow: draftRow{ID: draft.ID().String()}, CommandsHash: hashCommands(draft), Subject: subject, SubjectOptions: allSubjectOptions, HasSeveralKeys: len(ownKeys) > 1}
	page.addSigners(pc, draft, ownKeys)
	effects, author, err := c.explainDraft(pc, draft, subject, nil)
	if formErr == nil {
		formErr = err
	}
	if err != nil { // nobody should sign a draft that cannot be explained
		page.NeedsOwnSignature, page.IsFullySigned = false, false
	}
	page.Author, page.PageError = author, pc.explainError(formErr)
	page.AwaitsOthers = formErr == nil && !page.NeedsOwnSignature && !page.IsFullySigned && slices.ContainsFunc(page.SignedBy, func(s signerView) bool { return s.IsInProfile })
	commands, _ := draft.Commands()
	for i := range effects {
		page.Effects = append(page.Effects, c.describeDraftEffect(pc, &effects[i], commands[i].Params))
	}
	page.HasOnlyTokens = slices.ContainsFunc(commands, func(command *risk.Command) bool { return len(command.Items) > 0 })
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "draft.html", "A command for a second signature", "drafts/"+page.ID, page)
}

// explainDraft describes a draft's effects, as `risknet sign` does before signing. If subject is
// set, the draft must concern that subject. decryptionProfile provides the keys for the draft's
// encrypted texts; if the profile is nil, those texts are omitted.
func (c *Console) explainDraft(pc *pageContext, draft *client.CommandDraft, subject subjectRow, decryptionProfile *client.Profile) ([]explain.Effect, string, error) {
	var expected []*explain.Subject
	if subject.Value != "" {
		kind, err := risk.ParseKind(subject.Kind)
		if err != nil {
			return nil, "", fmt.Errorf("kind: %w", err)
		}
		keys, err := c.node.FreshKeyring(pc.Context())
		if err != nil {
			return nil, "", err
		}
		tokens, err := keys.ListingToken(kind, subject.Value)
		if err != nil {
			return nil, "", err
		}
		expected = append(expected, &explain.Subject{Text: subject.Value, Asked: tokens})
	}
	explainer, err := c.newExplainer(pc, expected...)
	if err != nil {
		return nil, "", err
	}
	explainer.ReaderProfile = decryptionProfile
	author := pc.format(explainer.NameInstitution(draft.Author()))
	effects, err := explainer.Draft(pc.Context(), draft)
	if err != nil {
		return nil, author, draftError(err)
	}
	return effects, author, explainer.VerifyExpectedSubjects()
}

// draftError prefixes err with the field name "draft", unless err already starts with a field name.
func draftError(err error) error {
	if problem.FieldOf(err) != "" {
		return err
	}
	return fmt.Errorf("draft: it %w", err)
}

func (c *Console) findDraft(pc *pageContext) (*client.CommandDraft, error) {
	drafts, err := c.node.Drafts(pc.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(drafts, func(d client.StoredDraft) bool { return d.ID == pc.PathValue("id") })
	switch {
	case index < 0:
		return nil, newPageError("draft: the node does not have it any more; it was sent or removed, or it has expired")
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

func (c *Console) handleDraft(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	subject := subjectRow{Kind: pc.PostForm.Get("kind"), Value: strings.TrimSpace(pc.PostForm.Get("value"))}
	action := pc.PostForm.Get("do")
	if action == "compare" {
		return c.showDraft(pc, nil, subject)
	}
	draft, err := c.findDraft(pc)
	if err != nil {
		return err
	}
	if pc.PostForm.Get("read") != hashCommands(draft) { // "read" is the hash of the commands that the user saw
		return c.showDraft(pc, newPageError("draft: it has changed since you read it; read it again before you sign it"), subject)
	}
	if action == "remove" {
		if err := c.node.RemoveDraft(pc.Context(), draft.ID().String()); err != nil {
			return err
		}
		return pc.redirect("drafts")
	}
	size, err := c.signOrSendDraft(pc, draft, subject, action)
	switch {
	case err != nil && size > 0: // the draft was sent, so its page may be gone
		return c.showDrafts(pc, err)
	case err != nil:
		return c.showDraft(pc, err, subject)
	case size > 0:
		return pc.redirect(fmt.Sprintf("drafts?done=%d", size))
	}
	return pc.redirect("drafts/" + draft.ID().String())
}

// signOrSendDraft signs a draft, sends it, or both, depending on action. It returns the ledger size
// after sending, or zero if nothing was sent.
func (c *Console) signOrSendDraft(pc *pageContext, draft *client.CommandDraft, subject subjectRow, action string) (size uint64, err error) {
	if _, _, err := c.explainDraft(pc, draft, subject, nil); err != nil {
		return 0, err
	}
	signer, err := c.node.Cosigner()
	if err != nil {
		return 0, err
	}
	signer.Patience = sendTimeout // how long to keep retrying
	if action != "send" {
		if err := signer.Cosign(draft); err != nil {
			return 0, draftError(err)
		}
		if err := c.node.PutDraft(pc.Context(), draft); err != nil {
			return 0, err
		}
	}
	if _, missing := draft.Signers(); action == "sign" || len(missing) > 0 {
		return 0, c.saveInstitutionNames(pc, draft)
	}
	receipts, err := draft.Send(pc.Context(), signer)
	if alreadySent, ok := errors.AsType[*client.SentBeforeError](err); ok {
		err, receipts = nil, append(receipts, alreadySent.Receipt)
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
	if err := errors.Join(c.node.RemoveDraft(pc.Context(), draft.ID().String()), c.saveInstitutionNames(pc, draft)); err != nil {
		return size, err
	}
	if refusal != "" {
		return size, newPageError("draft: it was sent, and the network refused a part of it: %s", pc.refusalText(refusal))
	}
	return size, nil
}

// uploadDraft stores an uploaded draft on the node, where others can read and sign it.
func (c *Console) uploadDraft(pc *pageContext) error {
	text, _, err := pc.readFormFile("file", maxFormBytes)
	if err == nil && len(text) == 0 {
		err = newPageError("file: is missing; choose the draft that you were given")
	}
	var draft *client.CommandDraft
	if err == nil {
		if draft, err = client.ParseCommandDraft(text); err != nil {
			err = fmt.Errorf("file: it %w", err)
		}
	}
	if err == nil {
		_, _, err = c.explainDraft(pc, draft, subjectRow{}, nil)
	}
	if err == nil {
		err = c.node.PutDraft(pc.Context(), draft)
	}
	if err != nil {
		return c.showDrafts(pc, err)
	}
	return pc.redirect("drafts/" + draft.ID().String())
}
