package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// moment identifies a past state of the ledger, either by ledger size or by time. Exactly one field
// is set.
type moment struct {
	Size uint64
	AtMS int64
}

func momentForm(values url.Values) []field {
	return []field{
		{Name: "size", Label: "Ledger size; each answer shows its own", Example: "1200", Value: strings.TrimSpace(values.Get("size"))},
		{Name: "at", Label: "Or the time", Type: "datetime-local", Value: strings.TrimSpace(values.Get("at"))},
	}
}

func parseMoment(form []field) (m moment, err error) {
	size, timeText := form[0].Value, form[1].Value
	switch {
	case size == "" && timeText == "":
		return m, newPageError("size: is missing; enter a ledger size or a time")
	case size != "" && timeText != "":
		return m, newPageError("size: enter either a ledger size or a time, not both")
	case size != "":
		if m.Size, err = strconv.ParseUint(size, 10, 64); err != nil || m.Size == 0 {
			err = newPageError("size: %q is not a valid ledger size; enter a number, such as 1200", size)
		}
		return m, err
	}
	if m.AtMS, _, err = client.ParseLocalTime(timeText); err != nil {
		err = fmt.Errorf("time: %w", err)
	} else if m.AtMS > wallclock.Now().UnixMilli() {
		err = newPageError("time: this time is in the future; enter a past time")
	}
	return m, err
}

// pastCheck is a check answered as of a past moment. The console keeps the last maxRecentValues of
// them, in memory only.
type pastCheck struct {
	task         int
	form         *checkForm
	momentFields []field
	size         uint64 // ledger size at that moment
	answer       *apiv1.CheckResponse
	// unknownErr is set if the original answer cannot be reconstructed. The answer field then
	// reflects only listings whose contents have not been deleted.
	unknownErr *audit.UnknownAnswerError
}

func (h *auditHandlers) savePastCheck(check pastCheck) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pastChecks = append(h.pastChecks, check)
	h.pastChecks = slices.Delete(h.pastChecks, 0, max(0, len(h.pastChecks)-maxRecentValues))
}

// findPastCheck returns the check for a task number, or nil if it has been evicted.
func (h *auditHandlers) findPastCheck(task int) *pastCheck {
	h.mu.Lock()
	defer h.mu.Unlock()
	index := slices.IndexFunc(h.pastChecks, func(check pastCheck) bool { return check.task == task })
	if index < 0 {
		return nil
	}
	check := h.pastChecks[index]
	return &check
}

// pastState caches the most recently rebuilt state. Rebuilding is slow, so further checks for the
// same moment reuse it.
type pastState struct {
	mu        sync.Mutex
	restored  restoredNetwork // nil before the first check
	moment    moment
	size      uint64
	closeOnce sync.Once // guards the call to closeOnShutdown
}

func (p *pastState) close() error {
	if p.restored == nil {
		return nil
	}
	err := p.restored.Close()
	p.restored = nil
	return err
}

// pastCheckView is the page for a check as of a past moment, with the answer above the form.
type pastCheckView struct {
	checkView
	Moment []field
	pastAnswerTexts
}

// pastAnswerTexts holds the texts above the answer. They are empty until a check has run.
type pastAnswerTexts struct {
	AnswerTitle    string   // states the time and ledger size
	UnknownReasons []string // why the original answer cannot be reconstructed
}

func (pc *pageContext) showPastCheck(status int, form *checkForm, moment []field, texts pastAnswerTexts, answer *answerView, err error) error {
	page := pastCheckView{checkView: checkView{Form: form, Error: pc.explainAuditError(err), Answer: answer}, Moment: moment, pastAnswerTexts: texts}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, subjectView{s, allSubjectOptions})
	}
	query := url.Values{}
	for _, f := range moment {
		if f.Value != "" {
			query.Set(f.Name, f.Value)
		}
	}
	return pc.render(status, "then.html", "Answer at an earlier time", pageURL("then", normalizeQuery(query)), page)
}

func (h *auditHandlers) pastCheckPage(pc *pageContext) error {
	moment := momentForm(pc.URL.Query())
	if atMs, _, err := client.ParseLocalTime(moment[1].Value); err == nil && moment[1].Value != "" {
		moment[1].Value = time.UnixMilli(atMs).Format(inputTimeLayout)
	}
	form := newCheckForm()
	if subject := h.subjectFromURL(pc.URL.Query()); subject != nil {
		form.Subjects[0].Kind, form.Subjects[0].Value = subject.Get("kind"), subject.Get("value")
	}
	return pc.showPastCheck(http.StatusOK, form, moment, pastAnswerTexts{}, nil, nil)
}

// startPastCheck starts rebuilding a past state and redirects to the answer's page.
func (h *auditHandlers) startPastCheck(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	form, momentFields := parseCheckForm(pc.PostForm), momentForm(pc.PostForm)
	if pc.PostForm.Has("more") {
		for range min(extraSubjectRows, risk.MaxSubjects-len(form.Subjects)) {
			form.Subjects = append(form.Subjects, subjectRow{Kind: risk.KindAccount.String()})
		}
		return pc.showPastCheck(http.StatusOK, form, momentFields, pastAnswerTexts{}, nil, nil)
	}
	m, err := parseMoment(momentFields)
	question, questionErr := form.toCheckRequest()
	if err = errors.Join(err, questionErr); err != nil {
		return pc.showPastCheck(http.StatusBadRequest, form, momentFields, pastAnswerTexts{}, nil, err)
	}
	lang, taskNumberCh := pc.locale, make(chan int, 1)
	number := h.tasks.start(func(ctx context.Context, t *task) (any, error) {
		check, err := pastCheck{task: <-taskNumberCh, form: form, momentFields: momentFields}, error(nil)
		check.answer, check.size, err = h.answerPastCheck(ctx, t, lang, m, question)
		if unknownErr, ok := errors.AsType[*audit.UnknownAnswerError](err); ok {
			check.unknownErr, err = unknownErr, nil
		}
		h.savePastCheck(check) // also on error, so the form can be shown again
		return nil, err
	})
	taskNumberCh <- number
	return pc.redirect("then/" + strconv.Itoa(number))
}

// answerPastCheck answers a check as of a past moment, rebuilding that state unless it is cached.
func (h *auditHandlers) answerPastCheck(ctx context.Context, t *task, l locale, m moment, question *client.Question) (*apiv1.CheckResponse, uint64, error) {
	state := &h.pastState
	showProgress := func(done, total uint64) {
		t.setProgress(progress{Text: l.translate("The data of that time is being restored."), Done: done, Total: total})
	}
	showProgress(0, 0)
	state.mu.Lock()
	defer state.mu.Unlock()
	if state.restored == nil || state.moment != m {
		if err := state.close(); err != nil {
			return nil, 0, err
		}
		ledger, err := h.openLedger()
		if err != nil {
			return nil, 0, err
		}
		defer ledger.Close()
		checkpoint, err := ledger.Checkpoint(ctx)
		if err != nil {
			return nil, 0, err
		}
		if state.size = m.Size; m.Size == 0 {
			if state.size, err = ledger.SizeAt(ctx, checkpoint, time.UnixMilli(m.AtMS)); err == nil && state.size == 0 {
				err = newPageError("time: the network did not exist yet at this time; enter a later time")
			}
		}
		if err == nil && state.size > checkpoint.Size {
			err = newPageError("size: the ledger has only %d entries, but size %d was requested", checkpoint.Size, state.size)
		}
		if err != nil {
			return nil, 0, err
		}
		// The ledger.Then method rebuilds the state that the network had at that moment.
		if state.restored, err = ledger.Then(ctx, checkpoint, state.size, time.UnixMilli(m.AtMS), h.retiredKeysPath(), showProgress); err != nil {
			if state.restored = nil; problem.FieldOf(err) == tokenKeysField && h.resultsDir != "" {
				err = fmt.Errorf("%w, and save it as %s", err, h.retiredKeysPath())
			}
			return nil, 0, err
		}
		state.moment = m
		state.closeOnce.Do(func() { h.closeOnShutdown() })
	}
	answer, err := state.restored.CheckQuestion(ctx, question)
	return answer, state.size, err
}

// retiredKeysPath returns the path of the file that holds retired token keys (keys once used to
// hash identifiers). It returns "" for members, which have no such file.
func (h *auditHandlers) retiredKeysPath() string {
	if h.resultsDir == "" {
		return ""
	}
	return filepath.Join(filepath.Dir(h.resultsDir), "token.keys")
}

// tokenKeysField is the field of errors about token keys.
const tokenKeysField = "token_keys"

// closeOnShutdown arranges for the rebuilt state to be deleted when the console shuts down.
func (h *auditHandlers) closeOnShutdown() {
	h.tasks.running.Go(func() {
		<-h.tasks.context.Done()
		h.pastState.mu.Lock()
		defer h.pastState.mu.Unlock()
		_ = h.pastState.close() // at worst, a temporary directory is left behind
	})
}

func (h *auditHandlers) pastAnswerPage(pc *pageContext) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return errPageNotFound
	}
	t := h.tasks.get(number)
	switch {
	case t == nil:
		return errPastCheckExpired
	case !t.hasEnded():
		return pc.showProgress("Answer at an earlier time", t)
	}
	check := h.findPastCheck(number)
	switch {
	case check == nil:
		return cmp.Or(t.err, errPastCheckExpired)
	case t.err != nil:
		return pc.showPastCheck(httpStatus(t.err), check.form, check.momentFields, pastAnswerTexts{}, nil, t.err)
	}
	var subjects []string
	for _, s := range check.form.filledRows() {
		subjects = append(subjects, pc.subjectLabel(s.Role, s.Kind)+" "+s.Value)
	}
	title := pc.translate("Answer when the ledger had %d entries", check.size)
	if atMs, _, err := client.ParseLocalTime(check.momentFields[1].Value); err == nil && check.momentFields[1].Value != "" {
		title = pc.translate("Answer at %s, when the ledger had %d entries", formatTime(atMs), check.size)
	}
	return pc.showPastCheck(http.StatusOK, check.form, check.momentFields, pastAnswerTexts{title, pc.describeUnknownAnswer(check.unknownErr)}, h.newAnswerView(pc, check.answer, subjects), nil)
}

// describeUnknownAnswer explains, in the page's language, why an answer cannot be reconstructed.
func (l locale) describeUnknownAnswer(e *audit.UnknownAnswerError) (reasons []string) {
	if e == nil {
		return nil
	}
	addReason := func(format string, args ...any) {
		reasons = append(reasons, i18n.Format(l.translate(format), args))
	}
	for _, listing := range e.Listings {
		if listing.At.IsZero() {
			addReason(listing.Cause.Sentence(), listing.Listing)
		} else {
			addReason(listing.Cause.Sentence(), listing.Listing, formatTime(listing.At.UnixMilli()))
		}
	}
	if len(reasons) == 0 {
		addReason(audit.UnidentifiedFormat, e.Unidentified)
	}
	return reasons
}

var errPastCheckExpired = newPageError("path: this answer has expired; repeat the check on the “Past answers” page")
