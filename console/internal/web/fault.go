package web

import (
	"errors"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// ErrorView is an error prepared for display. Hint is an optional explanation.
type ErrorView struct{ Text, Hint string }

// pageError is an error raised by the console itself. Chinese pages show only its Chinese text.
type pageError struct{ error }

func (e pageError) Unwrap() error { return e.error }

// Errorf is like [problem.Errorf], but returns a pageError.
func Errorf(english string, args ...any) error {
	return pageError{problem.Errorf(english, args...)}
}

// IsPageError reports whether err is a pageError, or a joined error that consists only of
// pageErrors.
func IsPageError(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(joined.Unwrap(), func(err error) bool { return !IsPageError(err) })
	}
	_, ok := err.(pageError)
	return ok
}

// ExplainError prepares err for display, and returns nil if err is nil.
func (pc *Page) ExplainError(err error) *ErrorView { return pc.WithLabels(pc.ErrorView(err), err) }

// ErrorView is like ExplainError, but leaves the names of fields. A Chinese page shows an error in
// Chinese alone if it has a Chinese text. Other errors stay in English, below a Chinese hint.
func (l Locale) ErrorView(err error) *ErrorView {
	view := l.BaseErrorView(err)
	if view == nil || !l.Chinese {
		return view
	}
	if IsPageError(err) {
		return &ErrorView{Text: l.ErrorText(err)}
	}
	if problem.Chinese(err) != "" {
		return view
	}
	if call, ok := errors.AsType[*client.CallError](err); view.Hint == "" || ok && call.IsInvalidRequest() {
		if hint := l.explainPlainErrors(err.Error()); hint != "" && hint != view.Text {
			view.Hint = hint
		}
	}
	return view
}

// BaseErrorView returns the view that ErrorView then refines, or nil if err is nil. On Chinese
// pages, it uses the error's Chinese text, or adds a hint for a failed call or
// a refused command.
func (l Locale) BaseErrorView(err error) *ErrorView {
	if err == nil {
		return nil
	}
	view := &ErrorView{Text: problem.ForConsole(err.Error(), err)}
	if !l.Chinese {
		return view
	}
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	if isRefused && refused.Receipt.TextZh != "" { // its Chinese text would show the code
		return &ErrorView{Text: problem.ForConsole(refused.Receipt.TextZh, err)}
	}
	if problem.Chinese(err) != "" {
		return &ErrorView{Text: problem.ForConsole(problem.ChineseAlone(err), err)}
	}
	if key := (i18n.Key{English: err.Error()}); key.IsTranslated() {
		return &ErrorView{Text: key.Chinese()}
	}
	if call, ok := errors.AsType[*client.CallError](err); ok {
		view.Hint = l.callHint(call)
	}
	if isRefused {
		view.Hint = client.RefusalInChinese(refused.Receipt.Result)
	}
	return view
}

// callHint explains a failed call that has no Chinese text, on a Chinese page.
func (l Locale) callHint(call *client.CallError) string {
	switch call.Status.Code().String() {
	case "Unavailable":
		return l.Translate("The node cannot respond right now; check that it is running, or ask your technical staff")
	case "DeadlineExceeded":
		return l.Translate("The node did not respond in time; try again, or ask your technical staff")
	case "PermissionDenied", "Unauthenticated":
		return l.Translate("Your institution or certificate is not permitted to do this; open the console with a profile that has permission")
	}
	return client.CallInChinese(call)
}

// ErrorText returns an error as one text, in the page's language if possible.
func (l Locale) ErrorText(err error) string {
	return problem.ForConsole(l.Localize(err.Error(), problem.Chinese(err)), err)
}

// RejectReason explains why a record was rejected, in the user's language if possible.
func (pc *Page) RejectReason(reject *client.Reject) string {
	return pc.inFormWords(pc.Localize(reject.InConsole()))
}

// RejectError returns the rejection of a record that was typed into a form, as an error of that form.
func RejectError(reject *client.Reject) error { return pageError{rejection{reject}} }

type rejection struct{ *client.Reject }

func (r rejection) Error() string {
	english, _ := r.InConsole()
	return english
}

func (r rejection) Chinese() string {
	_, chinese := r.InConsole()
	return chinese
}

var ErrNoPartnerRecord = Errorf("id: record not found; records are deleted six months after they are closed")

// RefusalText translates the reason why the network refused a command.
func (l Locale) RefusalText(name string) string {
	if l.Chinese {
		return client.RefusalInChinese(name)
	}
	return l.TermLabel(name)
}
