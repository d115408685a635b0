package web

import (
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

type SubjectRow struct{ Role, Kind, Value string }

// FieldName returns the name of the request field for the row, such as "payee.account".
func (s *SubjectRow) FieldName() string {
	if s.Role == "" {
		return s.Kind
	}
	return s.Role + "." + s.Kind
}

// SubmittedSubject returns the identifier in the fields "kind" and "value" of the submitted form.
func (pc *Page) SubmittedSubject() SubjectRow {
	return SubjectRow{Kind: pc.PostForm.Get("kind"), Value: strings.TrimSpace(pc.PostForm.Get("value"))}
}

// SubjectOptions lists the selectable roles and kinds of an identifier.
type SubjectOptions struct{ Roles, Kinds []string }

var AllSubjectOptions = func() SubjectOptions {
	options := SubjectOptions{Roles: []string{"payer", "payee", "other"}}
	for _, k := range risk.AllKinds() {
		options.Kinds = append(options.Kinds, k.String())
	}
	return options
}()

// EncodeSubject encodes a subject for use in a URL, such as "payee.account~3.00ff…". The role and
// kind come first. Each "~" is followed by the epoch (generation) of a hashing key, a dot, and the
// token computed with that key.
func EncodeSubject(s *apiv1.Subject) string {
	text := (&SubjectRow{Role: s.Role, Kind: s.Kind}).FieldName()
	for _, t := range s.Tokens {
		text += "~" + strconv.FormatUint(uint64(t.Epoch), 10) + "." + hex.EncodeToString(t.Token)
	}
	return text
}

const tokenBytes = 16

// ParseSubject parses the result of [EncodeSubject]. It returns nil for an empty text.
func ParseSubject(text string) (*apiv1.Subject, error) {
	if text == "" {
		return nil, nil
	}
	name, tokens, _ := strings.Cut(text, "~")
	s := &apiv1.Subject{Kind: name}
	if role, kind, hasRole := strings.Cut(name, "."); hasRole {
		s.Role, s.Kind = role, kind
		if _, err := risk.ParseRole(role); err != nil {
			return nil, ErrInvalidSubject
		}
	}
	if _, err := risk.ParseKind(s.Kind); err != nil {
		return nil, ErrInvalidSubject
	}
	for part := range strings.SplitSeq(tokens, "~") {
		epoch, digits, _ := strings.Cut(part, ".")
		number, err := strconv.ParseUint(epoch, 10, 32)
		token, hexErr := hex.DecodeString(digits)
		if err != nil || hexErr != nil || len(token) != tokenBytes || len(s.Tokens) == risk.MaxTokenLookups {
			return nil, ErrInvalidSubject
		}
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: uint32(number), Token: token})
	}
	return s, nil
}

var ErrInvalidSubject = Errorf("subject: the URL contains an invalid subject; enter the identifier in the form again")

// SubjectURL returns the URL of a subject's page.
func SubjectURL(s *apiv1.Subject) string {
	return URL("about", map[string][]string{"subject": {EncodeSubject(&apiv1.Subject{Kind: s.Kind, Tokens: s.Tokens})}})
}

// SubjectFromURL converts the "subject" query parameter into form values: the kind and, if known,
// the raw identifier.
func (s *Session) SubjectFromURL(query url.Values) url.Values {
	subject, err := ParseSubject(query.Get("subject"))
	if err != nil || subject == nil {
		return nil
	}
	return url.Values{"kind": {subject.Kind}, "value": {s.Identifiers.Lookup(subject)}}
}

// CurrentListingStates are the states of listings that have not expired or been lifted.
var CurrentListingStates = []string{
	"active", "pending_second", "review_due", "renewed", "suspended", "disputed", "amended",
}

// TypedSubject returns the tokens of a typed identifier, and remembers it. An approver gets the proposal's.
func (pc *Page) TypedSubject(kindName, value string) (*apiv1.Subject, error) {
	if pc.Proposal != nil {
		return ParseSubject(pc.Proposal.Subject)
	}
	kind, err := risk.ParseKind(kindName)
	if err != nil {
		return nil, err
	}
	subject, err := pc.Session.Node.ListedSubject(pc.Context(), kind, value)
	if err == nil {
		pc.Session.RememberIdentifier(subject, value)
	}
	return subject, err
}

// UndoURL returns the page that undoes a range of the ledger. reporter is empty for the user's own.
func UndoURL(from, to uint64, reporter string) string {
	return URL("undo", NormalizeQuery(url.Values{"range": {fmt.Sprintf("%d-%d", from, to)}, "reporter": {reporter}}))
}

// SearchedSubject returns the subject by which to search recorded checks. If the session knows the identifier of s,
// the result also has its tokens under the other token keys. Otherwise the search says from when it is complete.
func (pc *Page) SearchedSubject(s *apiv1.Subject) *apiv1.Subject {
	if s == nil {
		return nil
	}
	value := pc.Session.Identifiers.Lookup(s)
	if value == "" {
		return s
	}
	node := pc.Session.Node
	if counting, isAtDesk := node.(countingNode); isAtDesk {
		node = counting.Client // the subject was counted when it was typed or opened
	}
	underAllKeys, err := node.DecisionSubject(pc.Context(), s.Kind, value)
	if err != nil {
		return s
	}
	searched := &apiv1.Subject{Kind: s.Kind, Role: s.Role, Tokens: slices.Clone(s.Tokens)}
	for _, t := range underAllKeys.GetTokens() {
		isOfSameKey := func(known *apiv1.AskedToken) bool { return known.Epoch == t.Epoch }
		if !slices.ContainsFunc(s.Tokens, isOfSameKey) {
			searched.Tokens = append(searched.Tokens, t)
		}
	}
	return searched
}

// OtherKeyCaveat explains ListDecisionsResponse.SearchedFromMs.
func (l Locale) OtherKeyCaveat(searchedFrom int64) string {
	return l.Translate("These results are complete only from %s onward, because earlier decisions were recorded under another token key. Search for the identifier itself. If this notice remains, your node lacks that key.",
		FormatTime(searchedFrom))
}
