package console

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// decisionFilterForm returns the fields of the decision search. The values end up in the URL, so
// the form has no field for a subject's identifier. A URL may identify a subject only by keyed
// hashes, called tokens.
func decisionFilterForm() []field {
	adviceNames := make([]string, 0, risk.Deny)
	for a := risk.Observe; a.Valid(); a++ {
		adviceNames = append(adviceNames, a.String())
	}
	return []field{
		{Name: "transaction", Label: "Transaction id"},
		{Name: "from", Label: "From", Type: "datetime-local"},
		{Name: "to", Label: "Until", Type: "datetime-local"},
		{Name: "advice", Label: "This advice or a stricter one", Terms: adviceNames},
		{Name: "outcome", Label: "Outcome", Terms: append([]string{"none"}, client.PaymentResults...)},
		{Name: "phase", Label: "Phase", Terms: phases},
		{Name: "rule", Label: "Rule among the reasons"},
		{Name: "listing", Label: "Listing among the reasons", Example: "41.7"},
	}
}

// inputTimeLayout is the layout of an HTML datetime-local input. Values are in the local time zone.
const inputTimeLayout = "2006-01-02T15:04"

// parseDecisionFilter parses a decision search. It returns the request and the form filled with the
// parsed values.
func parseDecisionFilter(query url.Values) (*apiv1.ListDecisionsRequest, []field, error) {
	request := &apiv1.ListDecisionsRequest{TransactionId: query.Get("transaction"), Advice: query.Get("advice"), Rule: query.Get("rule"),
		Listing: query.Get("listing"), Phase: query.Get("phase"), Outcome: query.Get("outcome"), After: query.Get("after")}
	form := decisionFilterForm()
	var errs []error
	for i := range form {
		f := &form[i]
		f.Value = query.Get(f.Name)
		if f.Type == "" || f.Value == "" {
			continue
		}
		millis, day, err := client.ParseLocalTime(f.Value)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f.Name, err))
			continue
		}
		t := time.UnixMilli(millis)
		if f.Name == "from" {
			request.FromMs = millis
		} else {
			if day != "" { // a date without a time includes the whole day
				t = t.AddDate(0, 0, 1)
			}
			request.ToMs = t.UnixMilli()
		}
		f.Value = t.Format(inputTimeLayout)
	}
	if request.FromMs != 0 && request.ToMs != 0 && request.ToMs <= request.FromMs {
		errs = append(errs, newPageError("to: must be later than the start time; swap the two times"))
	}
	var err error
	if request.Subject, err = parseSubject(query.Get("subject")); err != nil {
		errs = append(errs, err)
	}
	return request, form, errors.Join(errs...)
}

// encodeSubject encodes a subject for use in a URL, such as "payee.account~3.00ff…". The role and
// kind come first. Each "~" is followed by the epoch (generation) of a hashing key, a dot, and the
// token computed with that key.
func encodeSubject(s *apiv1.Subject) string {
	text := (&subjectRow{Role: s.Role, Kind: s.Kind}).fieldName()
	for _, t := range s.Tokens {
		text += "~" + strconv.FormatUint(uint64(t.Epoch), 10) + "." + hex.EncodeToString(t.Token)
	}
	return text
}

const tokenBytes = 16

// parseSubject parses the result of [encodeSubject]. It returns nil for an empty text.
func parseSubject(text string) (*apiv1.Subject, error) {
	if text == "" {
		return nil, nil
	}
	name, tokens, _ := strings.Cut(text, "~")
	s := &apiv1.Subject{Kind: name}
	if role, kind, hasRole := strings.Cut(name, "."); hasRole {
		s.Role, s.Kind = role, kind
		if _, err := risk.ParseRole(role); err != nil {
			return nil, errInvalidSubject
		}
	}
	if _, err := risk.ParseKind(s.Kind); err != nil {
		return nil, errInvalidSubject
	}
	for part := range strings.SplitSeq(tokens, "~") {
		epoch, digits, _ := strings.Cut(part, ".")
		number, err := strconv.ParseUint(epoch, 10, 32)
		token, hexErr := hex.DecodeString(digits)
		if err != nil || hexErr != nil || len(token) != tokenBytes || len(s.Tokens) == risk.MaxSubjects {
			return nil, errInvalidSubject
		}
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: uint32(number), Token: token})
	}
	return s, nil
}

var errInvalidSubject = newPageError("subject: the URL contains an invalid subject; enter the identifier in the form again")
