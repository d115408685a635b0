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

// maxReports is the largest number of reports that a console remembers. The number is small,
// because reports have files and rejected lines with raw identifiers.
const maxReports = 10

// report is a report that a person has filled in. Its trial only reads the records. Then the person
// can start the import, which sends them.
type report struct {
	filledReport
	trial int // number of the task with the trial
	mu    sync.Mutex
	sent  *int // number of the task with the import; nil before it
}

// reports has the reports of a console by number. Old ones are removed.
type reports struct {
	mu  sync.Mutex
	all []*report
}

func (s *reports) add(r *report) (number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, r)
	if removed := len(s.all) - 1 - maxReports; removed >= 0 {
		s.all[removed].file.close()
		s.all[removed] = nil
	}
	return len(s.all) - 1
}

func (s *reports) get(number string) *report {
	n, err := strconv.Atoi(number)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || n < 0 || n >= len(s.all) {
		return nil
	}
	return s.all[n]
}

// end removes the uploaded files.
func (s *reports) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.all {
		if r != nil {
			r.file.close()
		}
	}
}

// reportView is the form for a report, with the error that is shown above it.
type reportView struct {
	Usual, Others []field
	Value         string // identifier that was typed
	File, Again   string // name of a file that was sent before, and the number of its report
	Unknown       bool   // the console knows the subject only by its token
	Fault         *fault
	MostMiB       int
}

func (v *visit) showReportForm(values url.Values, file *upload, again string, err error) error {
	page := reportView{Value: values.Get("value"), Fault: v.faultOf(err), MostMiB: maxUpload >> 20}
	if file != nil {
		page.File, page.Again = file.Name, again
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
	isAboutPerson := !values.Has("kind") || slices.Contains(personKinds, values.Get("kind")) // the form begins with a phone
	for i := range page.Usual {
		page.Usual[i].isAboutPerson = isAboutPerson
	}
	status := http.StatusOK
	if err != nil {
		status = statusOf(err)
	}
	return v.show(status, "report.html", "Report", "report", page)
}

// reportPage shows the form for a report. With the number of an earlier report, the form has the
// values of that report. With a subject, the form has the subject's kind, and the identifier if the
// console remembers it.
func (c *Console) reportPage(v *visit) error {
	again := v.URL.Query().Get("again")
	if r := c.reports.get(again); r != nil {
		return v.showReportForm(r.values, r.file, again, nil)
	}
	if c.node.Profile().SigningKey == "" { // an error now saves filling in the form
		return v.showReportForm(nil, nil, "", client.ErrNoSigningKey)
	}
	return v.showReportForm(c.subjectInAddress(v.URL.Query()), nil, "", nil)
}

var errNoRecords = newPageError("文件中没有任何记录，请核对是否选对文件、是否已保存", "file: has no records; check that it is the right file, and that it was saved")

var errNoFile = newPageError("请选择文件，或填写单个标识", "file: is missing; choose a file, or type one identifier")

// tryReport reads everything that would be reported, and sends nothing.
func (c *Console) tryReport(v *visit) error {
	values, file, err := readUpload(v.Request)
	if err != nil {
		return v.showReportForm(values, nil, "", err)
	}
	again := values.Get("again")
	if earlier := c.reports.get(again); earlier != nil && file == nil && earlier.file != nil && values.Get("value") == "" {
		if file, err = newUpload(earlier.file.Name, earlier.file.open()); err != nil {
			return v.showReportForm(values, nil, "", newPageError("该文件已不再保留，请重新选择", "file: is no longer here; choose it again"))
		}
	}
	r := &report{filledReport: filledReport{values, file}}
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
	r.trial = c.tasks.start(c.importTask(r, v.locale, true))
	c.tasks.get(r.trial).wait(briefWait)
	return v.redirect("report/" + strconv.Itoa(c.reports.add(r)))
}

// sendReport starts the import, unless it was started before.
func (c *Console) sendReport(v *visit) error {
	r := c.reports.get(v.PathValue("number"))
	if r == nil {
		return errForgottenReport
	}
	trial := c.tasks.get(r.trial)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sent == nil && trial.hasEnded() && trial.err == nil {
		r.sent = new(c.tasks.start(c.importTask(r, v.locale, false)))
		c.tasks.get(*r.sent).wait(briefWait)
	}
	return v.redirect("report/" + v.PathValue("number"))
}

var errForgottenReport = newPageError("控制台已不再保留该次报送的页面，请重新填写报送表单。已报送的记录见“我方名单”", "path: this console no longer has this report; fill in its form again")

// newestTask returns the task of the import, or the task of the trial if there is no import yet.
func (c *Console) newestTask(r *report) (t *task, sent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sent != nil {
		return c.tasks.get(*r.sent), true
	}
	return c.tasks.get(r.trial), false
}

// reportedView is the result of a trial or an import.
type reportedView struct {
	*importResult
	About        string // the subject, if there is no file
	Sent         bool
	Number       string
	Listed       int // number of accepted listings; a trial only counts them
	Shown        []client.Reject
	More         int // number of rejected lines that the page leaves out
	Fault        *fault
	Notes        []string
	CommonValues string // values that the form gives to all records
}

// maxShownRejects is the largest number of rejected lines on the page. The file to download has up
// to maxRejects.
const maxShownRejects = 50

func (c *Console) reportedPage(v *visit) error {
	number := v.PathValue("number")
	r := c.reports.get(number)
	if r == nil {
		return errForgottenReport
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
	fault := t.err
	if !sent && fault == nil && result.Read == 0 {
		fault = errNoRecords
	}
	if !sent && fault != nil {
		return v.showReportForm(r.values, r.file, number, fault)
	}
	page := &reportedView{importResult: result, Sent: sent, Number: number, Fault: v.faultOf(t.err), Notes: v.notesOf(result), CommonValues: v.commonValues(result),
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

func (c *Console) rejectsSheet(v *visit) error {
	r := c.reports.get(v.PathValue("number"))
	if r == nil {
		return errForgottenReport
	}
	t, _ := c.newestTask(r)
	result, ok := t.result.(*importResult)
	if !t.hasEnded() || !ok {
		return newPageError("文件仍在读取，请在完成后重试", "path: the uploaded file is still being read; load this table again when that is done")
	}
	sheet := [][]string{{v.translate("Line"), v.translate("What is wrong"), v.translate("Text in the file")}}
	for _, reject := range result.Rejects {
		sheet = append(sheet, []string{strconv.Itoa(reject.Line), v.rejectReason(&reject), reject.Input})
	}
	return v.sendSheet("rejected-lines", sheet)
}
