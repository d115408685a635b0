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
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// moment identifies an earlier state of the ledger, by the size of the ledger or by a time. The
// other field is zero.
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

func momentOf(form []field) (m moment, err error) {
	size, at := form[0].Value, form[1].Value
	switch {
	case size == "" && at == "":
		return m, newPageError("请填写账本大小或时间，以确定按何时的数据应答", "size: is missing; give a ledger size or a time")
	case size != "" && at != "":
		return m, newPageError("账本大小和时间只能二选一，请去掉其中一项", "size: is given together with a time; remove the size or the time")
	case size != "":
		if m.Size, err = strconv.ParseUint(size, 10, 64); err != nil || m.Size == 0 {
			err = fmt.Errorf("size: %q is no number of entries; write digits, such as 1200", size)
		}
		return m, err
	}
	if m.AtMS, _, err = client.ParseLocalTime(at); err != nil {
		err = fmt.Errorf("time: %w", err)
	} else if m.AtMS > wallclock.Now().UnixMilli() {
		err = newPageError("该时间尚未到来，请填写过去的时间", "time: lies in the future; give a time that has passed")
	}
	return m, err
}

// pastCheck is a check as of an earlier moment, with its answer. The console keeps the last
// maxRemembered checks, in memory only.
type pastCheck struct {
	task   int
	form   *askForm
	moment []field
	size   uint64 // size of the ledger as of which the check was answered
	answer *apiv1.CheckResponse
	// notKnown is not nil if the answer that the check had at that time is not known any more. The
	// answer above then results only from the listings whose contents still exist.
	notKnown *audit.UnknownAnswerError
}

func (d *auditDesk) remember(check pastCheck) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pastChecks = append(d.pastChecks, check)
	d.pastChecks = slices.Delete(d.pastChecks, 0, max(0, len(d.pastChecks)-maxRemembered))
}

// pastCheckOf returns the check of a task, or nil if the console no longer remembers it.
func (d *auditDesk) pastCheckOf(task int) *pastCheck {
	d.mu.Lock()
	defer d.mu.Unlock()
	index := slices.IndexFunc(d.pastChecks, func(check pastCheck) bool { return check.task == task })
	if index < 0 {
		return nil
	}
	check := d.pastChecks[index]
	return &check
}

// pastState has the earlier state that was rebuilt last. Rebuilding takes long, so further checks
// as of the same moment use this state.
type pastState struct {
	mu        sync.Mutex
	restored  restoredNetwork // nil before the first check
	moment    moment
	size      uint64
	closeOnce sync.Once // calls closeAtEnd only once
}

func (p *pastState) close() error {
	if p.restored == nil {
		return nil
	}
	err := p.restored.Close()
	p.restored = nil
	return err
}

// pastView is the page with the form for a check as of an earlier moment. Above the form, it has
// the answer.
type pastView struct {
	askView
	Moment []field
	pastTexts
}

// pastTexts has the texts above an answer as of an earlier moment. They are empty before a check.
type pastTexts struct {
	AnswerTitle string   // the time and size that the answer is for
	NotKnown    []string // reasons why the original answer is not known, if it is not
}

func (v *visit) showPast(status int, form *askForm, moment []field, texts pastTexts, answer *answerView, err error) error {
	page := pastView{askView: askView{Form: form, Fault: v.auditFault(err), Answer: answer}, Moment: moment, pastTexts: texts}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, subjectView{s, identifierChoices})
	}
	query := url.Values{}
	for _, f := range moment {
		if f.Value != "" {
			query.Set(f.Name, f.Value)
		}
	}
	return v.show(status, "then.html", "Answer at an earlier time", address("then", normalizeQuery(query)), page)
}

func (d *auditDesk) pastPage(v *visit) error {
	moment := momentForm(v.URL.Query())
	if at, _, err := client.ParseLocalTime(moment[1].Value); err == nil && moment[1].Value != "" {
		moment[1].Value = time.UnixMilli(at).Format(inputTime)
	}
	form := emptyForm()
	if subject := d.subjectInAddress(v.URL.Query()); subject != nil {
		form.Subjects[0].Kind, form.Subjects[0].Value = subject.Get("kind"), subject.Get("value")
	}
	return v.showPast(http.StatusOK, form, moment, pastTexts{}, nil, nil)
}

// askPast starts to rebuild an earlier state, and redirects to the page of the answer.
func (d *auditDesk) askPast(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	form, momentFields := readForm(v.PostForm), momentForm(v.PostForm)
	if v.PostForm.Has("more") {
		for range min(extraRows, risk.MaxSubjects-len(form.Subjects)) {
			form.Subjects = append(form.Subjects, subjectRow{Kind: risk.KindAccount.String()})
		}
		return v.showPast(http.StatusOK, form, momentFields, pastTexts{}, nil, nil)
	}
	m, err := momentOf(momentFields)
	question, fault := form.parseQuestion()
	if err = errors.Join(err, fault); err != nil {
		return v.showPast(http.StatusBadRequest, form, momentFields, pastTexts{}, nil, err)
	}
	l, taskNumber := v.locale, make(chan int, 1)
	number := d.tasks.start(func(ctx context.Context, t *task) (any, error) {
		check, err := pastCheck{task: <-taskNumber, form: form, moment: momentFields}, error(nil)
		check.answer, check.size, err = d.answerPast(ctx, t, l, m, question)
		if notKnown, ok := errors.AsType[*audit.UnknownAnswerError](err); ok {
			check.notKnown, err = notKnown, nil
		}
		d.remember(check) // after an error too, because its page shows the form again
		return nil, err
	})
	taskNumber <- number
	return v.redirect("then/" + strconv.Itoa(number))
}

// answerPast answers a check as of an earlier moment. It rebuilds the state of that moment, unless
// d.lastRestored has it already.
func (d *auditDesk) answerPast(ctx context.Context, t *task, l locale, m moment, question *client.Question) (*apiv1.CheckResponse, uint64, error) {
	p := &d.lastRestored
	showProgress := func(done, of uint64) {
		t.setProgress(progress{Text: l.translate("The data of that time is being restored."), Done: done, Total: of})
	}
	showProgress(0, 0)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.restored == nil || p.moment != m {
		if err := p.close(); err != nil {
			return nil, 0, err
		}
		ledger, err := d.openLedger()
		if err != nil {
			return nil, 0, err
		}
		defer ledger.Close()
		checkpoint, err := ledger.Checkpoint(ctx)
		if err != nil {
			return nil, 0, err
		}
		if p.size = m.Size; m.Size == 0 {
			if p.size, err = ledger.SizeAt(ctx, checkpoint, time.UnixMilli(m.AtMS)); err == nil && p.size == 0 {
				err = newPageError("该时间早于网络创立时间，请填写更晚的时间", "time: is before the network was founded; give a later time")
			}
		}
		if err == nil && p.size > checkpoint.Size {
			err = fmt.Errorf("size: the ledger has %d entries, and not %d yet", checkpoint.Size, p.size)
		}
		if err != nil {
			return nil, 0, err
		}
		if p.restored, err = ledger.Then(ctx, checkpoint, p.size, time.UnixMilli(m.AtMS), d.oldKeys(), showProgress); err != nil {
			if p.restored = nil; strings.HasPrefix(err.Error(), missingKey) && d.resultsDir != "" {
				err = fmt.Errorf("%w, and save it as %s", err, d.oldKeys())
			}
			return nil, 0, err
		}
		p.moment = m
		p.closeOnce.Do(func() { d.closeAtEnd() })
	}
	answer, err := p.restored.Ask(ctx, question)
	return answer, p.size, err
}

// oldKeys returns the path of the file with token keys that are no longer in use. The file is
// beside the profile. The path is empty for members, who have no such keys.
func (d *auditDesk) oldKeys() string {
	if d.resultsDir == "" {
		return ""
	}
	return filepath.Join(filepath.Dir(d.resultsDir), "token.keys")
}

// missingKey is the beginning of errors about token keys.
const missingKey = "token_keys: "

// closeAtEnd removes the rebuilt state from the disk when the console ends.
func (d *auditDesk) closeAtEnd() {
	d.tasks.running.Go(func() {
		<-d.tasks.context.Done()
		d.lastRestored.mu.Lock()
		defer d.lastRestored.mu.Unlock()
		_ = d.lastRestored.close() // a temporary directory, so an error does no harm
	})
}

func (d *auditDesk) pastAnswerPage(v *visit) error {
	number, err := strconv.Atoi(v.PathValue("number"))
	if err != nil {
		return errNoPage
	}
	t := d.tasks.get(number)
	switch {
	case t == nil:
		return errForgottenPast
	case !t.hasEnded():
		return v.showProgress("Answer at an earlier time", t)
	}
	check := d.pastCheckOf(number)
	switch {
	case check == nil:
		return cmp.Or(t.err, errForgottenPast)
	case t.err != nil:
		return v.showPast(statusOf(t.err), check.form, check.moment, pastTexts{}, nil, t.err)
	}
	var subjects []string
	for _, s := range check.form.filledRows() {
		subjects = append(subjects, v.subject(s.Role, s.Kind)+" "+s.Value)
	}
	title := v.translate("Answer when the ledger had %d entries", check.size)
	if at, _, err := client.ParseLocalTime(check.moment[1].Value); err == nil && check.moment[1].Value != "" {
		title = v.translate("Answer at %s, when the ledger had %d entries", formatTime(at), check.size)
	}
	return v.showPast(http.StatusOK, check.form, check.moment, pastTexts{title, v.unknownReasons(check.notKnown)}, d.answerOf(v, check.answer, subjects), nil)
}

// unknownReasons returns the reasons why an answer is not known, in the language of the page.
func (l locale) unknownReasons(e *audit.UnknownAnswerError) (list []string) {
	if e == nil {
		return nil
	}
	addReason := func(format string, args ...any) {
		list = append(list, fmt.Sprintf(l.either(format, chinesePhrases[format]), args...))
	}
	for _, listing := range e.Listings {
		if listing.At.IsZero() {
			addReason(listing.Cause.Sentence(), listing.Listing)
		} else {
			addReason(listing.Cause.Sentence(), listing.Listing, formatTime(listing.At.UnixMilli()))
		}
	}
	if len(list) == 0 {
		addReason(audit.UnidentifiedFormat, e.Unidentified)
	}
	return list
}

var errForgottenPast = newPageError("控制台已不再保留该次查询，请在“历史”中重新查询", "path: this console no longer has this answer; ask again under Past answers")
