package serving

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// fieldError is an error about one field of a request.
type fieldError struct {
	field string // such as payment.currency
	err   error
}

func (e *fieldError) Error() string { return e.err.Error() }
func (e *fieldError) Unwrap() error { return e.err }

func newFieldError(field, english string, args ...any) error {
	return &fieldError{field, problem.InField(field, problem.Errorf(english, args...))}
}

// decodeRequest decodes a request and validates its payment. It counts invalid fields in the
// metrics.
func (s *Service) decodeRequest(req *decodedRequest, request []byte) error {
	err := req.decode(request)
	if err == nil && !s.isReplayingPast { // past requests were accepted under looser rules
		err = s.validatePayment(req)
	}
	if err == nil && req.amountText != "" {
		err = req.readAmount()
	}
	if err == nil && req.payment.IsRefund {
		err = validateRefund(&req.payment)
	}
	if err == nil {
		return nil
	}
	if fieldErr := (*fieldError)(nil); errors.As(err, &fieldErr) {
		s.metrics.CountBadField(fieldErr.field)
	}
	return rpcerror.From(err, problem.Invalid)
}

// validatePayment refuses implausible values, such as an unknown currency or a time in seconds.
// Rules would silently fail to match such values, and let the payment pass.
func (s *Service) validatePayment(req *decodedRequest) error {
	p, customCodes := &req.payment, &s.config.Words
	if p.Time != 0 {
		if err := s.validateTime(p.Time); err != nil {
			return err
		}
	}
	if req.matchesLastValidCodes {
		return nil
	}
	switch {
	case !isKnownCode(p.Currency, risk.Currencies, customCodes.Currency):
		return newFieldError("payment.currency", "%q is not an ISO 4217 currency code; use a standard code, or add this value to words.currency in node.yaml", p.Currency)
	case !isKnownCode(p.Country, risk.Countries, customCodes.Country):
		return newFieldError("payment.country", "%q is not an ISO 3166 country code; use a standard code, or add this value to words.country in node.yaml", p.Country)
	case !isKnownCode(p.PayerCountry, risk.Countries, customCodes.Country):
		return newFieldError("payment.payer_country", "{payment}%q is not an ISO 3166 country code; use a standard code, or add this value to words.country in node.yaml", p.PayerCountry)
	}
	req.lastValidCodes.Set(p)
	return nil
}

func isKnownCode(code string, vocabulary *risk.Vocabulary, customCodes []string) bool {
	if code == "" || vocabulary.Has(code) || slices.Contains(customCodes, code) {
		return true
	}
	_, ok := vocabulary.Canonical(code)
	return ok
}

// minPaymentMillis is a time in September 2001. A smaller number is probably a time in seconds.
const minPaymentMillis = 1_000_000_000_000

// maxPaymentAhead is how far in the future a payment's time may be. It allows for callers with a
// wrong clock or time zone.
const maxPaymentAhead = 24 * time.Hour

func (s *Service) validateTime(millis int64) error {
	if millis < minPaymentMillis {
		return newFieldError("payment.time_ms", "%d is in the year %d; use milliseconds since 1970, not seconds", millis, time.UnixMilli(millis).UTC().Year())
	}
	maxAhead := maxPaymentAhead.Milliseconds()
	if millis <= s.checker.Load().Time+maxAhead { // fast path that avoids reading the clock
		return nil
	}
	if now := s.config.Now(); millis > now.UnixMilli()+maxAhead {
		return newFieldError("payment.time_ms", "%s is more than a day ahead of this node's clock (%s); use milliseconds since 1970, in UTC",
			time.UnixMilli(millis).UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	return nil
}

// readAmount parses an amount that was sent as text, such as 12.50. The currency must be valid.
func (req *decodedRequest) readAmount() error {
	p := &req.payment
	if p.Currency == "" {
		return newFieldError("payment.currency", "an ISO 4217 currency code is required with an amount")
	}
	if strings.HasPrefix(req.amountText, "-") {
		return newFieldError("payment.amount_decimal", "%.40q is negative; for a refund, send the amount without its sign, and set refund to true", req.amountText)
	}
	amount, err := risk.ParseAmount(req.amountText, p.Currency)
	switch {
	case err != nil:
		return newFieldError("payment.amount_decimal", "{payment}%w", err)
	case p.Amount != 0 && p.Amount != amount:
		return newFieldError("payment.amount_decimal", "%q is %d in minor units, but the amount field is %d; set only one of the two fields", req.amountText, amount, p.Amount)
	}
	p.Amount = amount
	return nil
}

// validateRefund refuses a refund that the counters would miss, or take for a payment.
func validateRefund(p *risk.Payment) error {
	switch {
	case p.Phase != risk.PhasePost:
		return newFieldError("payment.phase", "refunds are checked in the post phase, not %s; specify post, or omit the phase", p.Phase.String())
	case p.Amount == 0:
		return newFieldError("payment.amount", "a refund needs an amount above 0; specify the refunded amount and its currency")
	}
	return nil
}

// validateAmountAndCodes validates the amount and the format of the currency, country and merchant category
// codes. It converts lower case to upper case instead of refusing it, because a refused check
// protects nobody. If matchesLastValidCodes is true, the currency and the countries were already validated
// for an earlier payment.
func validateAmountAndCodes(p *risk.Payment, matchesLastValidCodes bool) error {
	switch {
	case p.Amount < 0:
		return newFieldError("payment.amount", "%d is negative; for a refund, send the amount without its sign, and set refund to true", p.Amount)
	case !matchesLastValidCodes && !normaliseCode(&p.Currency, risk.IsCurrency):
		return newFieldError("payment.currency", "%q is not three capital letters (ISO 4217)", p.Currency)
	case p.Amount != 0 && p.Currency == "":
		return newFieldError("payment.currency", "an ISO 4217 currency code is required with an amount")
	case p.MCC != "" && !risk.IsMCC(p.MCC):
		return newFieldError("payment.mcc", "%q is not four digits (ISO 18245)", p.MCC)
	case matchesLastValidCodes:
	case !normaliseCode(&p.Country, risk.IsCountry):
		return newFieldError("payment.country", "%q is not two capital letters (ISO 3166)", p.Country)
	case !normaliseCode(&p.PayerCountry, risk.IsCountry):
		return newFieldError("payment.payer_country", "{payment}%q is not two capital letters (ISO 3166)", p.PayerCountry)
	}
	return nil
}

// normaliseCode reports whether *code is valid or empty. It converts *code to upper case if that
// makes it valid.
func normaliseCode(code *string, isValid func(string) bool) bool {
	if *code == "" || isValid(*code) {
		return true
	}
	upper := strings.ToUpper(*code)
	if !isValid(upper) {
		return false
	}
	*code = upper
	return true
}
