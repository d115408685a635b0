package exceptions

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/risk"
)

// Payers selects the payer and the device from the subjects in a request. The service that answers checks
// implements it.
type Payers interface {
	Payer(caller identity.Identity, subjects []*apiv1.Subject) ([]check.Subject, error)
}

// AddIdentityCheck records the result of an identity check of a payer.
func (checks *IdentityChecks) AddIdentityCheck(ctx context.Context, m *apiv1.IdentityCheck) (*apiv1.IdentityCheckResponse, error) {
	if err := wire.KnownFieldsOnly(m); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	expires, err := checks.expiryOf(m)
	if err != nil {
		return nil, err
	}
	caller := checks.Caller(ctx)
	payer, err := checks.payers.Payer(caller, m.Subjects)
	if err != nil {
		return nil, err
	}
	keys, err := keysOf(caller.Institution, payer, m)
	if err != nil {
		return nil, err
	}
	size := checks.checker.Load().Head.Size
	if size == 0 {
		return nil, status.Error(codes.Unavailable, check.ErrEmpty.Error())
	}
	if m.Size != 0 {
		size = min(size, m.Size)
	}
	if expires == 0 {
		changes, hadCheck, err := checks.cancel(keys, check.DeviceKeys(caller.Institution, payer))
		checks.sendToSiblings(ctx, changes)
		return &apiv1.IdentityCheckResponse{Changed: hadCheck}, err
	}
	changes, err := checks.add(keys, size-1, expires)
	if err != nil {
		return nil, err
	}
	checks.sendToSiblings(ctx, changes)
	return &apiv1.IdentityCheckResponse{Changed: len(changes) > 0, ExpiresAtMs: expires}, nil
}

// keysOf returns the keys under which an identity check is stored: for the payer's device, or for one payment at a
// terminal or a store.
func keysOf(institution string, payer []check.Subject, m *apiv1.IdentityCheck) ([]check.IdentityKey, error) {
	keys := check.IdentityKeys(institution, payer)
	if slices.ContainsFunc(payer, func(s check.Subject) bool { return s.IsPlace() }) {
		if serving.UsableTransactionID(m.TransactionId) == "" {
			return nil, status.Error(codes.InvalidArgument, "transaction_id: is missing or names no payment; at a terminal or a store, an identity check is valid for one payment, so give its transaction id, amount and currency")
		}
		if m.Amount <= 0 {
			return nil, status.Error(codes.InvalidArgument, "amount: must be above 0; give the amount of the payment for which the payer was identified")
		}
		if m.Currency == "" {
			return nil, status.Error(codes.InvalidArgument, "currency: is missing; give the currency of the payment for which the payer was identified, such as CNY")
		}
		keys = check.PaymentKeys(institution, payer, &risk.Payment{TransactionID: m.TransactionId, Amount: m.Amount, Currency: strings.ToUpper(m.Currency)})
	}
	if len(keys) == 0 {
		return nil, status.Error(codes.InvalidArgument, describeMissing(payer))
	}
	return keys, nil
}

// expiryOf returns the time until which a successful identity check is valid. It returns zero for a failed identity
// check.
func (checks *IdentityChecks) expiryOf(m *apiv1.IdentityCheck) (int64, error) {
	switch {
	case m.Result != "passed" && m.Result != "failed":
		return 0, status.Errorf(codes.InvalidArgument, "result: %q must be passed or failed", m.Result)
	case m.ValidMs < 0 || m.ValidMs > maxIdentityMillis:
		return 0, status.Errorf(codes.InvalidArgument, "valid_ms: is %d; an identity check is valid for at most 24 hours, which are %d", m.ValidMs, maxIdentityMillis)
	case m.Result == "failed":
		return 0, nil
	case m.ValidMs == 0:
		m.ValidMs = maxIdentityMillis
	}
	return checks.Now().UnixMilli() + m.ValidMs, nil
}

// describeMissing returns the error text for subjects that do not identify both a payer and a device.
func describeMissing(payer []check.Subject) string {
	isDevice := func(s check.Subject) bool { return s.IsPayersDevice() || s.IsPlace() }
	isPlaceholder := func(s check.Subject) bool { return len(s.Asked) == 0 }
	switch {
	case slices.ContainsFunc(payer, isPlaceholder):
		return "subjects: the payer or the device is a placeholder, such as unknown; give its real identifier"
	case !slices.ContainsFunc(payer, isDevice):
		return "subjects: name no device; an identity check is valid only on the device on which it was made, or for one payment at a terminal or a store"
	}
	return "subjects: name no payer; give the phone, card, account, wallet, e-mail address or identity, with the role payer"
}
