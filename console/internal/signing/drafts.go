package signing

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// draftsPerPage is the page size of the list of drafts. A draft is a command that is still
// collecting signatures. A node stores up to 64 drafts.
const draftsPerPage = 20

// DraftRow is one draft in the list.
type DraftRow struct {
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
	web.Table[DraftRow]
	SentLedgerSize string // size of the ledger, shown to confirm that a draft was sent
	Error          *web.ErrorView
}

func (h *Handlers) draftsPage(pc *web.Page) error { return h.showDrafts(pc, nil) }

func (h *Handlers) showDrafts(pc *web.Page, formErr error) error {
	table, err := h.ReadDrafts(pc, draftsPerPage)
	if err != nil {
		return err
	}
	view := &draftsView{Table: table, Error: pc.ExplainError(formErr)}
	if size := pc.URL.Query().Get("done"); web.IsNumber(size) {
		view.SentLedgerSize = size
	}
	return pc.Render(web.StatusOf(formErr), "drafts.html", "Second signatures", "drafts", view)
}

// ReadDrafts returns the page of drafts that the URL selects.
func (h *Handlers) ReadDrafts(pc *web.Page, pageSize int) (none web.Table[DraftRow], err error) {
	drafts, err := h.Node.Drafts(pc.Context())
	if err != nil {
		return none, err
	}
	table := web.NewTable(pc, "drafts", drafts)
	if err := table.SelectPage(pageSize); err != nil {
		return none, err
	}
	var ownKeys []risk.ID
	if len(drafts) > 0 { // without drafts, a profile without keys is no error
		if ownKeys, err = h.ProfileKeyIDs(); err != nil {
			return none, err
		}
	}
	return web.MapRows(table, func(d client.StoredDraft) DraftRow { return h.newDraftRow(pc, d, ownKeys) }), nil
}

// ProfileKeyIDs returns the ids of the profile's signing keys. The first is the user's own key.
func (h *Handlers) ProfileKeyIDs() ([]risk.ID, error) {
	signer, err := h.Node.Cosigner()
	if err != nil {
		return nil, err
	}
	return signer.KeyIDs(), nil
}

// newDraftRow describes what a draft would do in the network's current state, which may have
// changed since the draft was written.
func (h *Handlers) newDraftRow(pc *web.Page, draft client.StoredDraft, ownKeys []risk.ID) DraftRow {
	row := DraftRow{ID: draft.ID}
	if draft.Err != nil {
		row.Error = pc.ErrorText(draft.Err)
		return row
	}
	row.addSigners(pc, draft.Draft, ownKeys)
	explainer, err := h.newExplainer(pc)
	var effects []explain.Effect
	if err == nil {
		effects, err = explainer.Draft(pc.Context(), draft.Draft)
	}
	if err != nil {
		row.Error = pc.ErrorText(err)
		return row
	}
	row.Author = pc.Format(explainer.NameInstitution(draft.Draft.Author()))
	row.Summary = NewEffectView(pc.Locale, &effects[0]).Summary
	for i := range effects {
		row.WarningCount += len(effects[i].Warnings)
	}
	return row
}

// addSigners fills in which keys have signed and which have not.
func (r *DraftRow) addSigners(pc *web.Page, draft *client.CommandDraft, ownKeys []risk.ID) {
	signerViews := func(ids []risk.ID) (out []signerView) {
		for _, id := range ids {
			out = append(out, signerView{id.String(), slices.Contains(ownKeys, id), len(ownKeys) > 0 && id == ownKeys[0]})
		}
		return out
	}
	signedKeys, missingKeys := draft.Signers()
	r.SignedBy = signerViews(signedKeys)
	r.MissingSigners = signerViews(missingKeys)
	_, r.Comment = admin.ParseCommitmentOpenings(draft.Comment) // drops the institution names that draftComment appended
	r.IsFullySigned = len(missingKeys) == 0
	r.NeedsOwnSignature = slices.ContainsFunc(r.MissingSigners, func(s signerView) bool { return s.IsInProfile })
	r.ExpiresMS = draft.EndsAt().UnixMilli()
	r.TimeLeft = timeLeftText(pc.Locale, wallclock.Until(draft.EndsAt()))
}

// timeLeftText formats d in hours and minutes.
func timeLeftText(l web.Locale, d time.Duration) string {
	if d <= 0 {
		return l.Translate("expired")
	}
	return l.Translate("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}

func (h *Handlers) draftsCSV(pc *web.Page) error {
	table, err := h.ReadDrafts(pc, web.MaxCSVRows)
	if err != nil {
		return err
	}
	table.AddColumn("Draft", func(r DraftRow) string { return r.ID })
	table.AddColumn("What it does", func(r DraftRow) string { return cmp.Or(r.Error, r.Summary) })
	table.AddColumn("In the name of", func(r DraftRow) string { return r.Author })
	table.AddColumn("Comment", func(r DraftRow) string { return r.Comment })
	table.AddColumn("Signed by", func(r DraftRow) string { return joinKeys(r.SignedBy) })
	table.AddColumn("Still to sign", func(r DraftRow) string { return joinKeys(r.MissingSigners) })
	table.AddColumn("Valid until", func(r DraftRow) string { return web.FormatTime(r.ExpiresMS) })
	return table.SendCSV("drafts")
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
	DraftRow
	Effects []draftEffect
	// CommandsHash is a hash of the commands shown. The form posts it back, so that nothing is
	// signed if the draft has changed in the meantime.
	CommandsHash   string
	Subject        web.SubjectRow
	SubjectOptions web.SubjectOptions
	HasOnlyTokens  bool // subjects appear only as keyed hashes, called tokens
	PageError      *web.ErrorView
	AwaitsOthers   bool // the user has signed and is waiting for others
	HasSeveralKeys bool // the profile has several keys
}

// draftEffect describes the effect of one command in a draft.
type draftEffect struct {
	EffectView
	// OwnTrial is the result of the user's own test of new rules on past payments. It is set only
	// if the command activates those rules.
	OwnTrial string
}

func (h *Handlers) describeDraftEffect(pc *web.Page, effect *explain.Effect, params risk.Params) draftEffect {
	view := draftEffect{EffectView: NewEffectView(pc.Locale, effect)}
	view.RuleDiff = h.ruleChanges(pc, params)
	if view.NewRuleSet == 0 {
		return view
	}
	if source, err := h.Node.RuleSource(pc.Context(), view.NewRuleSet); err == nil {
		if ownTrial := h.LastTrial(source); ownTrial != nil && ownTrial.Text != view.Trial {
			view.OwnTrial = ownTrial.Text
		}
	}
	return view
}

func (h *Handlers) draftPage(pc *web.Page) error { return h.showDraft(pc, nil) }

func (h *Handlers) showDraft(pc *web.Page, formErr error) error {
	subject := pc.SubmittedSubject()
	draft, err := h.FindDraft(pc)
	if err != nil {
		return err
	}
	ownKeys, err := h.ProfileKeyIDs()
	if err != nil {
		return err
	}
	page := &draftView{
		DraftRow:       DraftRow{ID: draft.ID().String()},
		CommandsHash:   hashCommands(draft),
		Subject:        subject,
		SubjectOptions: web.AllSubjectOptions,
		HasSeveralKeys: len(ownKeys) > 1,
	}
	page.addSigners(pc, draft, ownKeys)
	effects, author, err := h.ExplainDraft(pc, draft, subject, nil)
	if formErr == nil {
		formErr = err
	}
	if err != nil { // nobody should sign a draft that cannot be explained
		page.NeedsOwnSignature = false
		page.IsFullySigned = false
	}
	page.Author = author
	page.PageError = pc.ExplainError(formErr)
	page.AwaitsOthers = formErr == nil && !page.NeedsOwnSignature && !page.IsFullySigned &&
		slices.ContainsFunc(page.SignedBy, func(s signerView) bool { return s.IsInProfile })
	commands, _ := draft.Commands()
	for i := range effects {
		page.Effects = append(page.Effects, h.describeDraftEffect(pc, &effects[i], commands[i].Params))
	}
	page.HasOnlyTokens = slices.ContainsFunc(commands, func(command *risk.Command) bool { return len(command.Items) > 0 })
	return pc.Render(web.StatusOf(formErr), "draft.html", "Command awaiting a second signature", "drafts/"+page.ID, page)
}

// ExplainDraft describes a draft's effects, as `risknet sign` does before signing. If subject is
// set, the draft must concern that subject. decryptionProfile provides the keys for the draft's
// encrypted texts; if the profile is nil, those texts are omitted.
func (h *Handlers) ExplainDraft(
	pc *web.Page, draft *client.CommandDraft, subject web.SubjectRow, decryptionProfile *client.Profile,
) ([]explain.Effect, string, error) {
	var expected []*explain.Subject
	if subject.Value != "" {
		kind, err := risk.ParseKind(subject.Kind)
		if err != nil {
			return nil, "", problem.InField("kind", err)
		}
		keys, err := h.Node.FreshKeyring(pc.Context())
		if err != nil {
			return nil, "", err
		}
		tokens, err := keys.ListingToken(kind, subject.Value)
		if err != nil {
			return nil, "", err
		}
		expected = append(expected, &explain.Subject{Text: subject.Value, Asked: tokens})
	}
	explainer, err := h.newExplainer(pc, expected...)
	if err != nil {
		return nil, "", err
	}
	explainer.ReaderProfile = decryptionProfile
	author := pc.Format(explainer.NameInstitution(draft.Author()))
	effects, err := explainer.Draft(pc.Context(), draft)
	if err != nil {
		return nil, author, DraftError(err)
	}
	return effects, author, explainer.VerifyExpectedSubjects()
}

// DraftError prefixes err with the field name "draft", unless err already starts with a field name
// or with a kind of refusal.
func DraftError(err error) error {
	_, isRefusal := errors.AsType[*risk.Error](err)
	_, isRefused := errors.AsType[*client.RefusedError](err)
	if isRefusal || isRefused || problem.FieldOf(err) != "" {
		return err
	}
	return problem.Errorf("draft: it %w", err)
}

func (h *Handlers) FindDraft(pc *web.Page) (*client.CommandDraft, error) {
	drafts, err := h.Node.Drafts(pc.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(drafts, func(d client.StoredDraft) bool { return d.ID == pc.PathValue("id") })
	switch {
	case index < 0:
		return nil, web.Errorf("draft: no longer on the node; it was sent or removed, or it has expired")
	case drafts[index].Err != nil:
		return nil, problem.Errorf("draft: it %w", drafts[index].Err)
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

func (h *Handlers) handleDraft(pc *web.Page) error {
	action := pc.PostForm.Get("do")
	if action == "compare" {
		return h.showDraft(pc, nil)
	}
	draft, err := h.FindDraft(pc)
	if err != nil {
		return err
	}
	if pc.PostForm.Get("read") != hashCommands(draft) { // "read" is the hash of the commands that the user saw
		return web.Errorf("draft: has changed since you reviewed it; review it again before you sign")
	}
	if action == "remove" {
		if err := h.Node.RemoveDraft(pc.Context(), draft.ID().String()); err != nil {
			return err
		}
		return pc.Redirect("drafts")
	}
	size, err := h.signOrSendDraft(pc, draft, pc.SubmittedSubject(), action)
	switch {
	case err != nil && size > 0: // the draft was sent, so its page may be gone
		return h.showDrafts(pc, err)
	case err != nil:
		return err
	case size > 0:
		return pc.Redirect(fmt.Sprintf("drafts?done=%d", size))
	}
	return pc.Redirect("drafts/" + draft.ID().String())
}

// signOrSendDraft signs a draft, sends it, or both, depending on action. It returns the ledger size
// after sending, or zero if nothing was sent.
func (h *Handlers) signOrSendDraft(
	pc *web.Page, draft *client.CommandDraft, subject web.SubjectRow, action string,
) (size uint64, err error) {
	if _, _, err := h.ExplainDraft(pc, draft, subject, nil); err != nil {
		return 0, err
	}
	signer, err := h.Node.Cosigner()
	if err != nil {
		return 0, err
	}
	signer.Patience = web.SendTimeout // how long to keep retrying
	if action != "send" {
		if err := signer.Cosign(draft); err != nil {
			return 0, DraftError(err)
		}
		if err := h.Node.PutDraft(pc.Context(), draft); err != nil {
			return 0, err
		}
	}
	if _, missing := draft.Signers(); action == "sign" || len(missing) > 0 {
		return 0, h.saveInstitutionNames(pc, draft)
	}
	if err := usecase.VerifyRulesDraft(pc.Context(), h.Node, draft); err != nil {
		return 0, err
	}
	receipts, err := draft.Send(pc.Context(), signer)
	if alreadySent, ok := errors.AsType[*client.SentBeforeError](err); ok {
		err = nil
		receipts = append(receipts, alreadySent.Receipt)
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
	if err := errors.Join(h.Node.RemoveDraft(pc.Context(), draft.ID().String()), h.saveInstitutionNames(pc, draft)); err != nil {
		return size, err
	}
	if refusal != "" {
		return size, web.Errorf("draft: was sent, but the network rejected part of it: %s", pc.RefusalText(refusal))
	}
	return size, nil
}

// uploadDraft stores an uploaded draft on the node, where others can read and sign it.
func (h *Handlers) uploadDraft(pc *web.Page) error {
	if len(pc.File.Content) == 0 {
		return web.Errorf("file: required; choose the draft that you received")
	}
	draft, err := client.ParseCommandDraft(pc.File.Content)
	if err != nil {
		return problem.Errorf("file: it %w", err)
	}
	if _, _, err := h.ExplainDraft(pc, draft, web.SubjectRow{}, nil); err != nil {
		return err
	}
	if err := h.Node.PutDraft(pc.Context(), draft); err != nil {
		return err
	}
	return pc.Redirect("drafts/" + draft.ID().String())
}
