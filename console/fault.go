package console

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
)

// errorView is an error prepared for display. Hint is an optional explanation.
type errorView struct{ Text, Hint string }

// pageError is an error raised by the console itself. Chinese pages show only its Chinese text.
type pageError struct{ error }

func (e pageError) Unwrap() error { return e.error }

// newPageError returns a pageError with a text in each language.
func newPageError(chinese, english string, args ...any) error {
	return pageError{bilingual.Errorf(chinese, english, args...)}
}

// isPageError reports whether err is a pageError, or a joined error that consists only of
// pageErrors.
func isPageError(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(joined.Unwrap(), func(err error) bool { return !isPageError(err) })
	}
	_, ok := err.(pageError)
	return ok
}

// explainError prepares err for display, and returns nil if err is nil. On Chinese pages, a
// pageError is shown in Chinese. Errors from a node or from package client stay in English so that
// the user can quote them. A Chinese hint is added to those errors.
func (l locale) explainError(err error) *errorView {
	view := l.baseErrorView(err)
	if view == nil || !l.chinese {
		return view
	}
	if isPageError(err) {
		return &errorView{Text: l.replaceFlags(bilingual.Chinese(err))}
	}
	if text := cmp.Or(bilingual.Chinese(err), translatePartnerFault(err.Error())); text != "" {
		view.Hint = l.replaceFlags(text)
		return view
	}
	if call, ok := errors.AsType[*client.CallError](err); view.Hint == "" || ok && call.Status.Code().String() == "InvalidArgument" {
		if hint := l.explainFieldErrors(err.Error()); hint != "" && hint != view.Text {
			view.Hint = hint
		}
	}
	return view
}

// baseErrorView returns the view that explainError then refines, or nil if err is nil. On Chinese
// pages, it translates messages found in the translation catalogue, or adds a hint for a failed
// call or a refused command.
func (l locale) baseErrorView(err error) *errorView {
	if err == nil {
		return nil
	}
	view := &errorView{Text: err.Error()}
	if !l.chinese {
		view.Text = l.replaceFlags(view.Text)
		return view
	}
	if chineseText := pageTextsInChinese[view.Text]; chineseText != "" {
		return &errorView{Text: chineseText}
	}
	if call, ok := errors.AsType[*client.CallError](err); ok {
		view.Hint = l.replaceFlags(client.CallInChinese(call))
	}
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		view.Hint = client.RefusalInChinese(refused.Receipt.Result)
	}
	view.Text = l.replaceFlags(view.Text)
	return view
}

// explainFieldErrors translates field errors into Chinese. text contains one error per line. Lines
// without a translation are dropped.
func (l locale) explainFieldErrors(text string) string {
	var hints []string
	for line := range strings.SplitSeq(text, "\n") {
		hint := pageTextsInChinese[line]
		if hint == "" {
			hint = l.replaceFieldName(line, client.TranslateOldRejection(line))
		}
		if hint != "" {
			hints = append(hints, hint)
		}
	}
	return strings.Join(hints, "；")
}

// formLabels maps form field names to their labels.
var formLabels = sync.OnceValue(func() map[string]string {
	mainFields, otherFields := locale{}.reportForm(time.Time{})
	labelByName := map[string]string{}
	for _, f := range slices.Concat(paymentForm(), mainFields, otherFields) {
		labelByName[f.Name] = f.Label
	}
	return labelByName
})

// replaceFieldName replaces the field name at the start of hint with the field's label. reason is
// the original English error.
func (l locale) replaceFieldName(reason, hint string) string {
	field, _, _ := strings.Cut(reason, ": ")
	rest, hasFieldPrefix := strings.CutPrefix(hint, field+"：")
	if label := formLabels()[field[strings.LastIndexByte(field, '.')+1:]]; hasFieldPrefix && label != "" {
		return l.translate(label) + "：" + rest
	}
	return hint
}

// rejectReason explains why a record was rejected, in the user's language if possible.
func (l locale) rejectReason(reject *client.Reject) string {
	if l.chinese && reject.InChinese != "" {
		return l.replaceFlags(reject.InChinese)
	}
	return l.replaceFlags(reject.Reason)
}

// replaceFlags adapts a command-line message to the console, replacing flags with the labels of the
// matching form fields.
func (l locale) replaceFlags(text string) string {
	if !strings.Contains(text, "--") {
		return text
	}
	quoted := func(label string) string { return "“" + l.translate(label) + "”" }
	text = strings.NewReplacer("say --anyway", "press "+quoted("Do it anyway"), ", and say --format csv", "", "; or give --anybody if the exception is for everybody who has it", "", "say --exact", "say so under "+quoted("Long numbers that end in zeros"), "name them with --column NAME=FIELD", "name them under "+quoted("Columns"),
		"--column NAME=FIELD", quoted("Columns"), "say --format ipsum", "choose IPsum under "+quoted("Layout of the file"), "name it with --kind", "choose it under "+quoted("Kind"),
		"--kind", quoted("Kind"), "--reference and --until", quoted("Reference of police or court"), "--reference, --occurred-to", quoted("Number of the case")+", "+quoted("It ended on"),
		", or ask another with --endpoint", "", "或用 --endpoint 指定其他节点", "或联系本机构的技术人员", "请使用 --exact", "请在表单中注明", "请使用 --format ipsum", "请在“文件格式”中选择 IPsum", "请更换配置文件（--profile）", "请换用有权限的配置文件打开控制台",
		"use risknet attest add --file", "send it under "+quoted("Inspections of merchants"), "--sheet NAME", quoted("Sheet of the workbook"), "--sheet", quoted("Sheet of the workbook")).Replace(text)
	if l.chinese {
		text = chineseColumnAdvice.ReplaceAllString(text, "在"+quoted("Columns")+"中填写 $1")
		return chineseGenericColumnAdvice.ReplaceAllString(text, "在"+quoted("Columns")+"中")
	}
	return englishColumnAdvice.ReplaceAllString(text, "${1}${2} under "+quoted("Columns"))
}

// These patterns match Chinese suggestions to use --column, with and without a specific column name.
var (
	chineseColumnAdvice        = regexp.MustCompile(` ?(?:使?用 )?--column '([^']+)'(?: 指[定明])?`)
	chineseGenericColumnAdvice = regexp.MustCompile(`使?用 --column (?:列名=\S+ ?)?`)
)

// englishColumnAdvice matches English suggestions to use --column.
var englishColumnAdvice = regexp.MustCompile(`--column (?:'([^']+)'|([^ ,;]+))`)
