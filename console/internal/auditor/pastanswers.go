package auditor

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// moment identifies a past state of the ledger, either by ledger size or by time. Exactly one field
// is set.
type moment struct {
	Size uint64
	AtMS int64
}

func momentForm(values url.Values) []web.Field {
	return []web.Field{
		{
			Name:    "size",
			Label:   "Ledger size (shown in each decision)",
			Example: "1200",
			Value:   strings.TrimSpace(values.Get("size")),
		},
		{Name: "at", Label: "Or a date and time", Type: "datetime-local", Value: strings.TrimSpace(values.Get("at"))},
		{Name: "institution", Label: "Institution whose node made the decision", Value: strings.TrimSpace(values.Get("institution"))},
	}
}

func parseMoment(form []web.Field) (m moment, err error) {
	size, timeText := form[0].Value, form[1].Value
	switch {
	case size == "" && timeText == "":
		return m, web.Errorf("size: required; enter a ledger size or a time")
	case size != "" && timeText != "":
		return m, web.Errorf("size: enter either a ledger size or a time, not both")
	case size != "":
		if m.Size, err = strconv.ParseUint(size, 10, 64); err != nil || m.Size == 0 {
			err = web.Errorf("size: %q is not a valid ledger size; enter a number, such as 1200", size)
		}
		return m, err
	}
	if m.AtMS, _, err = client.ParseLocalTime(timeText); err != nil {
		err = problem.InField("at", err)
	} else if m.AtMS > wallclock.Now().UnixMilli() {
		err = web.Errorf("at: this time is in the future; enter a past time")
	}
	return m, err
}

// pastCheck is a check answered as of a past moment. The console keeps the last MaxRecentValues of
// them, in memory only.
type pastCheck struct {
	task         int
	form         *payments.CheckForm
	momentFields []web.Field
	size         uint64 // ledger size at that moment
	answer       *apiv1.CheckResponse
	// unknownErr is set if the original answer cannot be reconstructed. The answer field then
	// reflects only listings whose contents have not been deleted.
	unknownErr *audit.UnknownAnswerError
}

func (h *Handlers) savePastCheck(check pastCheck) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pastChecks = append(h.pastChecks, check)
	h.pastChecks = slices.Delete(h.pastChecks, 0, max(0, len(h.pastChecks)-memo.MaxRecentValues))
}

// findPastCheck returns the check for a task number, or nil if it has been evicted.
func (h *Handlers) findPastCheck(task int) *pastCheck {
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
	restored  RestoredNetwork // nil before the first check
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
	payments.CheckView
	Moment []web.Field
	pastAnswerTexts
}

// pastAnswerTexts holds the texts above the answer. They are empty until a check has run.
type pastAnswerTexts struct {
	AnswerTitle    string   // states the time and ledger size
	UnknownReasons []string // why the original answer cannot be reconstructed
}

func showPastCheck(
	pc *web.Page,
	status int,
	form *payments.CheckForm,
	moment []web.Field,
	texts pastAnswerTexts,
	answer *payments.AnswerView,
	err error,
) error {
	page := pastCheckView{
		CheckView:       payments.CheckView{Form: form, Error: explainAuditError(pc, err), Answer: answer},
		Moment:          moment,
		pastAnswerTexts: texts,
	}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, payments.SubjectView{Subject: s, SubjectOptions: web.AllSubjectOptions})
	}
	query := url.Values{}
	for _, f := range moment {
		if f.Value != "" {
			query.Set(f.Name, f.Value)
		}
	}
	return pc.Render(status, "then.html", "Point-in-time decision", web.URL("then", web.NormalizeQuery(query)), page)
}

func (h *Handlers) pastCheckPage(pc *web.Page) error {
	moment := momentForm(pc.URL.Query())
	if atMs, _, err := client.ParseLocalTime(moment[1].Value); err == nil && moment[1].Value != "" {
		moment[1].Value = time.UnixMilli(atMs).Format(web.InputTimeLayout)
	}
	form := payments.NewCheckForm()
	if subject := h.SubjectFromURL(pc.URL.Query()); subject != nil {
		form.Subjects[0].Kind = subject.Get("kind")
		form.Subjects[0].Value = subject.Get("value")
	}
	return showPastCheck(pc, http.StatusOK, form, moment, pastAnswerTexts{}, nil, nil)
}

// startPastCheck starts rebuilding a past state and redirects to the answer's page.
func (h *Handlers) startPastCheck(pc *web.Page) error {
	form := payments.ParseCheckForm(pc.PostForm)
	momentFields := momentForm(pc.PostForm)
	if pc.PostForm.Has("more") {
		for range min(payments.ExtraSubjectRows, risk.MaxSubjects-len(form.Subjects)) {
			form.Subjects = append(form.Subjects, web.SubjectRow{Kind: risk.KindAccount.String()})
		}
		return showPastCheck(pc, http.StatusOK, form, momentFields, pastAnswerTexts{}, nil, nil)
	}
	m, err := parseMoment(momentFields)
	question, questionErr := form.ToCheckRequest()
	if err = errors.Join(err, questionErr); err != nil {
		return err
	}
	lang := pc.Locale
	taskNumberCh := make(chan int, 1)
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		check := pastCheck{task: <-taskNumberCh, form: form, momentFields: momentFields}
		var err error
		check.answer, check.size, err = h.answerPastCheck(ctx, t, lang, m, momentFields[2].Value, question)
		if unknownErr, ok := errors.AsType[*audit.UnknownAnswerError](err); ok {
			check.unknownErr, err = unknownErr, nil
		}
		h.savePastCheck(check) // also on error, so the form can be shown again
		return nil, err
	})
	taskNumberCh <- number
	return pc.Redirect("then/" + strconv.Itoa(number))
}

func (h *Handlers) showPastCheckFault(pc *web.Page, formErr error) error {
	form := payments.ParseCheckForm(pc.PostForm)
	return showPastCheck(pc, web.StatusOf(formErr), form, momentForm(pc.PostForm), pastAnswerTexts{}, nil, formErr)
}

// answerPastCheck answers a check as of a past moment, rebuilding that state unless it is cached.
func (h *Handlers) answerPastCheck(
	ctx context.Context, t *web.Task, l web.Locale, m moment, institution string, question *client.Question,
) (*apiv1.CheckResponse, uint64, error) {
	state := &h.pastState
	showProgress := func(done, total uint64) {
		t.SetProgress(web.Progress{Text: l.Translate("Restoring the data as of that time."), Done: done, Total: total})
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
		state.size = m.Size
		if m.Size == 0 {
			if state.size, err = ledger.SizeAt(ctx, checkpoint, time.UnixMilli(m.AtMS)); err == nil && state.size == 0 {
				err = web.Errorf("at: the network did not exist yet at this time; enter a later time")
			}
		}
		if err == nil && state.size > checkpoint.Size {
			err = web.Errorf("size: the ledger has only %d entries, but size %d was requested", checkpoint.Size, state.size)
		}
		if err != nil {
			return nil, 0, err
		}
		// The ledger.Then method rebuilds the state that the network had at that moment.
		if state.restored, err = ledger.Then(ctx, checkpoint, state.size, time.UnixMilli(m.AtMS), h.retiredKeysPath(),
			showProgress); err != nil {
			state.restored = nil
			if problem.FieldOf(err) == tokenKeysField && h.resultsDir != "" {
				err = problem.Errorf("%w, and save it as %s", err, h.retiredKeysPath())
			}
			return nil, 0, err
		}
		state.moment = m
		state.closeOnce.Do(func() { h.closeOnShutdown() })
	}
	if err := state.restored.AnswerAs(institution); err != nil {
		return nil, 0, err
	}
	answer, err := state.restored.CheckQuestion(ctx, question)
	return answer, state.size, err
}

// retiredKeysPath returns the path of the file that holds retired token keys (keys once used to
// hash identifiers). It returns "" for members, which have no such file.
func (h *Handlers) retiredKeysPath() string {
	if h.resultsDir == "" {
		return ""
	}
	return filepath.Join(filepath.Dir(h.resultsDir), "token.keys")
}

// tokenKeysField is the field of errors about token keys.
const tokenKeysField = "token_keys"

// closeOnShutdown arranges for the rebuilt state to be deleted when the console shuts down.
func (h *Handlers) closeOnShutdown() {
	h.Tasks.Running.Go(func() {
		<-h.Tasks.Context.Done()
		h.pastState.mu.Lock()
		defer h.pastState.mu.Unlock()
		_ = h.pastState.close() // at worst, a temporary directory is left behind
	})
}

func (h *Handlers) pastAnswerPage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return web.ErrPageNotFound
	}
	t := h.Tasks.Get(number)
	switch {
	case t == nil:
		return errPastCheckExpired
	case !t.HasEnded():
		return pc.ShowProgress("Point-in-time decision", t)
	}
	check := h.findPastCheck(number)
	switch {
	case check == nil:
		return cmp.Or(t.Err, errPastCheckExpired)
	case t.Err != nil:
		return showPastCheck(pc, web.StatusOf(t.Err), check.form, check.momentFields, pastAnswerTexts{}, nil, t.Err)
	}
	title := pc.Translate("Decision when the ledger had %d entries", check.size)
	if atMs, _, err := client.ParseLocalTime(check.momentFields[1].Value); err == nil && check.momentFields[1].Value != "" {
		title = pc.Translate("Decision at %s, when the ledger had %d entries", web.FormatTime(atMs), check.size)
	}
	return showPastCheck(pc, http.StatusOK, check.form, check.momentFields,
		pastAnswerTexts{title, describeUnknownAnswer(pc.Locale, check.unknownErr)},
		h.payments.NewFormAnswer(pc, check.form, check.answer), nil)
}

// describeUnknownAnswer explains, in the page's language, why an answer cannot be reconstructed.
func describeUnknownAnswer(l web.Locale, e *audit.UnknownAnswerError) (reasons []string) {
	if e == nil {
		return nil
	}
	addReason := func(format string, args ...any) {
		reasons = append(reasons, i18n.Format(l.Translate(format), args))
	}
	for _, listing := range e.Listings {
		if listing.At.IsZero() {
			addReason(listing.Cause.Sentence(), listing.Listing)
		} else {
			addReason(listing.Cause.Sentence(), listing.Listing, web.FormatTime(listing.At.UnixMilli()))
		}
	}
	if len(reasons) == 0 {
		addReason(audit.UnidentifiedFormat, e.Unidentified)
	}
	return reasons
}

var errPastCheckExpired = web.Errorf("path: this result has expired; repeat the check on the “Past decisions” page")
