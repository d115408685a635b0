package client

import (
	"errors"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// updateOrAskAnother is the remedy for a node that is too old for a request.
var updateOrAskAnother = problem.Remedy("update it, or try another with --endpoint", "ask its operator to update it")

// rewordRefusedLookUp explains the error of a node that does not know look-ups. The question is not sent again without
// its mark, because the node would count it as a payment.
func rewordRefusedLookUp(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if !ok || !callErr.IsInvalidRequest() || !strings.Contains(callErr.Status.Message(), "CheckRequest has field 10,") {
		return err
	}
	return problem.Errorf("endpoint: the node at %s runs an older release, which would count this look-up as a payment; %s",
		callErr.Address, updateOrAskAnother)
}

// rewordRefusedRefund explains the error of a node that does not know refunds.
func rewordRefusedRefund(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if !ok || !callErr.IsInvalidRequest() || !strings.Contains(callErr.Status.Message(), "Payment has field 13,") {
		return err
	}
	return problem.Errorf("endpoint: the node at %s runs an older release, which cannot count refunds; %s",
		callErr.Address, updateOrAskAnother)
}
