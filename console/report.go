package console

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxReports limits how many reports the console keeps. The limit is low because reports hold
// uploaded files and rejected lines with raw identifiers.
const maxReports = 10

// report is a submitted form that asks to put one identifier, or a file of identifiers, on the
// shared blacklist. It first goes through a trial, which is a dry run that sends nothing. The user
// can then start the real import.
type report struct {
	submittedReport
	trialTaskID  int // task number of the trial
	mu           sync.Mutex
	importTaskID *int // task number of the import; nil until it starts
}

// reportStore holds the console's reports by number. Old reports are evicted.
type reportStore struct {
	mu       sync.Mutex
	byNumber []*report
}

func (s *reportStore) add(r *report) (number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byNumber = append(s.byNumber, r)
	if evicted := len(s.byNumber) - 1 - maxReports; evicted >= 0 {
		s.byNumber[evicted].file.close()
		s.byNumber[evicted] = nil
	}
	return len(s.byNumber) - 1
}

func (s *reportStore) get(number string) *report {
	n, err := strconv.Atoi(number)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || n < 0 || n >= len(s.byNumber) {
		return nil
	}
	return s.byNumber[n]
}

// closeFiles deletes the uploaded files.
func (s *reportStore) closeFiles() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.byNumber {
		if r != nil {
			r.file.close()
		}
	}
}

// reportView is the report form, with an optional error.
type reportView struct {
	Usual, Others []field
	Value         string // the identifier that the user typed
	File, Again   string // name of the file uploaded earlier, and the number of its report
	Unknown       bool   // only the subject's hash is known, not its identifier
	Fault         *errorView
	MostMiB       int
}

func (v *visit) showReportForm(values url.Values, file *upload, earlierNumber string, err error) error {
	page := reportView{Value: values.Get("value"), Fault: v.explainError(err), MostMiB: maxUploadBytes >> 20}
	if file != nil {
		page.File, page.Again = file.Name, earlierNumber
	}
	page.Usual, page.Others = v.reportForm(wallclock.Now())
	if v.URL.Query().Has("subject") {
		page.Unknown = page.Value == ""
		if values.Get("kind") == risk.KindMerchant.String() {
			page.Usual = v.withoutPersonTypes(page.Usual)
		}
	}
	for _, form := range [][]field{page.Usual, page.Others} {
		for i := range form {
			if values.Has(form[i].Name) {
				form[i].Value = values.Get(form[i].Name)
			}
		}
	}
	isAboutPerson := !values.Has("kind") || slices.Contains(personKinds, values.Get("kind")) // the default kind is phone
	for i := range page.Usual {
		page.Usual[i].isAboutPerson = isAboutPerson
	}
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
	}
	return v.show(status, "report.html", "Report", "report", page)
}

// reportPage shows the report form. The query can prefill it from an earlier report or from a
// subject. A subject is the merchant, phone or other entity to be listed.
func (c *Console) reportPage(v *visit) error {
	earlierNumber := v.URL.Query().Get("again")
	if r := c.reports.get(earlierNumber); r != nil {
		return v.showReportForm(r.values, r.file, earlierNumber, nil)
	}
	if c.node.Profile().SigningKey == "" { // fail before the user fills in the form
		return v.showReportForm(nil, nil, "", client.ErrNoSigningKey)
	}
	return v.showReportForm(c.subjectFromURL(v.URL.Query()), nil, "", nil)
}

var errNoRecords = newPageError("文件中没有任何记录，请核对是否选对文件、是否已保存", "file: has no records; check that it is the right file, and that it was saved")

var errNoFile = newPageError("请选择文件，或填写单个标识", "file: is missing; choose a file, or type one identifier")

// startReportTrial starts a trial of the submitted report.
func (c *Console) startReportTrial(v *visit) error {
	values, file, err := readUpload(v.Request)
	if err != nil {
		return v.showReportForm(values, nil, "", err)
	}
	earlierNumber := values.Get("again")
	if earlier := c.reports.get(earlierNumber); earlier != nil && file == nil && earlier.file != nil && values.Get("value") == "" {
		if file, err = newUpload(earlier.file.Name, earlier.file.open()); err != nil {
			return v.showReportForm(values, nil, "", newPageError("该文件已不再保留，请重新选择", "file: is no longer here; choose it again"))
		}
	}
	r := &report{submittedReport: submittedReport{values, file}}
	if file == nil && values.Get("value") == "" {
		err = errNoFile
	} else if file != nil && values.Get("value") != "" {
		err = newPageError("文件和单个标识只能二选一，请去掉其中一项", "value: is given together with a file; remove the value or the file")
	} else {
		_, _, err = r.template(wallclock.Now())
	}
	if err != nil {
		file.close()
		return v.showReportForm(values, nil, "", err)
	}
	r.trialTaskID = c.tasks.start(c.importTask(r, v.locale, true))
	c.tasks.get(r.trialTaskID).wait(pageWait)
	return v.redirect("report/" + strconv.Itoa(c.reports.add(r)))
}

// sendReport starts the import, unless it has already started.
func (c *Console) sendReport(v *visit) error {
	r := c.reports.get(v.PathValue("number"))
	if r == nil {
		return errReportExpired
	}
	trial := c.tasks.get(r.trialTaskID)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.importTaskID == nil && trial.hasEnded() && trial.err == nil {
		r.importTaskID = new(c.tasks.start(c.importTask(r, v.locale, false)))
		c.tasks.get(*r.importTaskID).wait(pageWait)
	}
	return v.redirect("report/" + v.PathValue("number"))
}

var errReportExpired = newPageError("控制台已不再保留该次报送的页面，请重新填写报送表单。已报送的记录见“我方名单”", "path: this console no longer has this report; fill in its form again")

// newestTask returns the import's task or, if the import has not started, the trial's task.
func (c *Console) newestTask(r *report) (t *task, sent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.importTaskID != nil {
		return c.tasks.get(*r.importTaskID), true
	}
	return c.tasks.get(r.trialTaskID), false
}

// reportResultView is the result of a trial or an import.
type reportResultView struct {
	*importResult
	About        string // the subject, if no file was uploaded
	Sent         bool
	Number       string
	Listed       int // listings accepted, or that would be accepted
	Shown        []client.Reject
	More         int // number of rejected lines not shown
	Fault        *errorView
	Notes        []string
	CommonValues string // form values that apply to all records
}

// maxShownRejects limits the rejected lines on the page. The CSV export contains up to maxRejects.
const maxShownRejects = 50

func (c *Console) reportResultPage(v *visit) error {
	number := v.PathValue("number")
	r := c.reports.get(number)
	if r == nil {
		return errReportExpired
	}
	t, sent := c.newestTask(r)
	title := v.translate("Trial of a report")
	if sent {
		title = v.translate("Reporting")
	}
	if !t.hasEnded() {
		return v.showProgress(title, t)
	}
	result, _ := t.result.(*importResult)
	reportErr := t.err
	if !sent && reportErr == nil && result.Read == 0 {
		reportErr = errNoRecords
	}
	if !sent && reportErr != nil {
		return v.showReportForm(r.values, r.file, number, reportErr)
	}
	page := &reportResultView{importResult: result, Sent: sent, Number: number, Fault: v.explainError(t.err), Notes: v.importNotes(result), CommonValues: v.commonValues(result),
		Listed: result.Accepted, Shown: slices.Clone(result.Rejects[:min(len(result.Rejects), maxShownRejects)])}
	if r.file == nil {
		page.About = v.kindTitle(r.values.Get("kind")) + " " + r.values.Get("value")
	}
	page.More = result.Rejected - len(page.Shown)
	for i := range page.Shown {
		page.Shown[i].Reason = v.rejectReason(&page.Shown[i])
	}
	return v.show(http.StatusOK, "reported.html", title, "", page)
}

func (c *Console) rejectsCSV(v *visit) error {
	r := c.reports.get(v.PathValue("number"))
	if r == nil {
		return errReportExpired
	}
	t, _ := c.newestTask(r)
	result, ok := t.result.(*importResult)
	if !t.hasEnded() || !ok {
		return newPageError("文件仍在读取，请在完成后重试", "path: the uploaded file is still being read; load this table again when that is done")
	}
	table := [][]string{{v.translate("Line"), v.translate("What is wrong"), v.translate("Text in the file")}}
	for _, reject := range result.Rejects {
		table = append(table, []string{strconv.Itoa(reject.Line), v.rejectReason(&reject), reject.Input})
	}
	return v.sendCSV("rejected-lines", table)
}
