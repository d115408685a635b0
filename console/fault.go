package console

import (
	"cmp"
	"errors"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// errorView is an error prepared for display. Hint is an optional explanation.
type errorView struct{ Text, Hint string }

// pageError is an error raised by the console itself. Chinese pages show only its Chinese text.
type pageError struct{ error }

func (e pageError) Unwrap() error { return e.error }

// newPageError is like [problem.Errorf], but returns a pageError.
func newPageError(english string, args ...any) error {
	return pageError{problem.Errorf(english, args...)}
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

// explainError prepares err for display, and returns nil if err is nil.
func (pc *pageContext) explainError(err error) *errorView { return pc.withLabels(pc.errorView(err)) }

// errorView is like explainError, but leaves the names of fields. On Chinese pages, a pageError is
// shown in Chinese. Errors from a node or from package client stay in English so that the user can
// quote them. They get a Chinese hint.
func (l locale) errorView(err error) *errorView {
	view := l.baseErrorView(err)
	if view == nil || !l.chinese {
		return view
	}
	if isPageError(err) {
		return &errorView{Text: l.errorText(err)}
	}
	if text := cmp.Or(problem.Chinese(err), translatePartnerFault(err.Error())); text != "" {
		view.Hint = problem.ForConsole(text, err)
		return view
	}
	if call, ok := errors.AsType[*client.CallError](err); view.Hint == "" || ok && call.IsInvalidRequest() {
		if hint := l.explainOldFieldErrors(err.Error()); hint != "" && hint != view.Text {
			view.Hint = hint
		}
	}
	return view
}

// baseErrorView returns the view that errorView then refines, or nil if err is nil. On Chinese
// pages, it translates messages found in the translation catalogue, or adds a hint for a failed
// call or a refused command.
func (l locale) baseErrorView(err error) *errorView {
	if err == nil {
		return nil
	}
	view := &errorView{Text: l.forConsole(err.Error(), err)}
	if !l.chinese {
		return view
	}
	if key := (i18n.Key{English: err.Error()}); key.IsTranslated() && problem.Chinese(err) == "" {
		return &errorView{Text: key.Chinese()}
	}
	if call, ok := errors.AsType[*client.CallError](err); ok {
		view.Hint = l.callHint(call)
	}
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		view.Hint = client.RefusalInChinese(refused.Receipt.Result)
	}
	return view
}

// callHint explains a failed call on a Chinese page.
func (l locale) callHint(call *client.CallError) string {
	if text := call.Chinese(); text != "" {
		return problem.ForConsole(text, call)
	}
	switch call.Status.Code().String() {
	case "Unavailable":
		return l.translate("The node cannot answer now; check that it is running, or ask your technical staff")
	case "DeadlineExceeded":
		return l.translate("The node did not answer in time; try again, or ask your technical staff")
	case "PermissionDenied", "Unauthenticated":
		return l.translate("Your institution or certificate may not do this; open the console with a profile that may")
	}
	return client.CallInChinese(call)
}

// errorText returns an error as one text, in the page's language if possible.
func (l locale) errorText(err error) string {
	return l.forConsole(l.localize(err.Error(), problem.Chinese(err)), err)
}

// rejectReason explains why a record was rejected, in the user's language if possible.
func (l locale) rejectReason(reject *client.Reject) string {
	return l.localize(reject.InConsole())
}

// forConsole words the remedies in a text of err for a user of the console.
func (l locale) forConsole(text string, err error) string {
	return l.rewordOldRemedies(problem.ForConsole(text, err))
}
