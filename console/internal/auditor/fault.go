package auditor

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/url"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
)

// explainAuditError explains an error from package audit, with a remedy.
func explainAuditError(pc *web.Page, err error) *web.ErrorView {
	return pc.WithLabels(auditErrorView(pc.Locale, err), err)
}

func auditErrorView(l web.Locale, err error) *web.ErrorView {
	if web.IsPageError(err) {
		return l.ErrorView(err)
	}
	view := l.BaseErrorView(err)
	if view == nil || view.Hint != "" {
		return view
	}
	var urlError *url.Error
	if errors.As(err, &urlError) {
		view.Hint = l.Translate("The ledger cannot be read from the node. Check that the node is running, and that the setting “http” in your profile has the node's address.")
	}
	if errors.Is(err, fs.ErrPermission) {
		view.Hint = l.Translate("Your profile's directory is not writable. Copy the profile and the files it refers to into a directory of your own, and open the console with the copy.")
	}
	if !l.Chinese || view.Hint != "" {
		return view
	}
	_, isForbidden := errors.AsType[*audit.ForbiddenError](err)
	_, failedVerification := problemFromError(err)
	switch {
	case isForbidden:
		view.Hint = l.Translate("Your certificate does not have access to this data. Use an auditor or hub profile.")
	case failedVerification:
		view.Hint = l.Translate("The ledger failed verification. Verify the whole ledger under “Verify” before you draw conclusions.")
	case problem.FieldOf(err) == tokenKeysField:
		view.Hint = l.Translate("The token key in use at that time has been retired. Get the key file from the hub, and save it at the path below.")
	case problem.FieldOf(err) == "profile":
		view.Hint = l.Translate("The http and log_key settings in your profile are missing or invalid. Ask the hub for the correct values.")
	}
	return view
}

// isConnectionFailure reports whether an error says that a node did not respond.
func isConnectionFailure(err error) bool {
	if opErr, isOfNetwork := errors.AsType[*net.OpError](err); isOfNetwork {
		return opErr.Op != "remote error" // an alert of TLS is a response
	}
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// explainErrors returns a handler that shows the errors of handler with a remedy.
func explainErrors(handler web.Handler) web.Handler {
	return func(pc *web.Page) error {
		if err := handler(pc); err != nil {
			return showError(pc, err)
		}
		return nil
	}
}

func showError(pc *web.Page, err error) error {
	return pc.ShowError(web.StatusOf(err), explainAuditError(pc, err))
}
