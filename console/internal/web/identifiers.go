package web

import (
	"cmp"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/risk"
)

// KnownIdentifiers maps tokens back to the identifiers that the user has entered in this session, and to the
// merchants of a desk's table. It is held in memory only.
type KnownIdentifiers struct {
	mu      sync.Mutex
	byToken client.IdentifiersByToken
	byTag   map[string][]*apiv1.Subject // the subjects that pages have shown; nodes cannot search for a tag

	Merchants *merchants.Table // of a desk or the demo; otherwise nil
}

// Add remembers identifiers.
func (k *KnownIdentifiers) Add(identifiers client.IdentifiersByToken) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byToken == nil {
		k.byToken = client.IdentifiersByToken{}
	}
	maps.Copy(k.byToken, identifiers)
}

// Lookup returns a subject's raw identifier, or "" if it is not known. The subject may be nil.
func (k *KnownIdentifiers) Lookup(s *apiv1.Subject) string {
	return cmp.Or(k.Merchant(s).Number, k.entered(s))
}

func (k *KnownIdentifiers) entered(s *apiv1.Subject) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range s.GetTokens() {
		if name := k.byToken[hex.EncodeToString(t.GetToken())]; name != "" {
			return name
		}
	}
	return ""
}

// maxTags bounds the memory of a session.
const maxTags = 20_000

func (k *KnownIdentifiers) addTag(tag string, s *apiv1.Subject) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byTag == nil || len(k.byTag) == maxTags {
		k.byTag = map[string][]*apiv1.Subject{}
	}
	if !slices.ContainsFunc(k.byTag[tag], func(known *apiv1.Subject) bool { return activity.AreSame(known, s) }) {
		k.byTag[tag] = append(k.byTag[tag], s)
	}
}

// Tagged returns the subjects that pages of this session have shown with a tag.
func (k *KnownIdentifiers) Tagged(tag string) []*apiv1.Subject {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.byTag[tag]
}

// Merchant returns a subject's row in the desk's table, or the zero value.
func (k *KnownIdentifiers) Merchant(s *apiv1.Subject) merchants.Merchant {
	return k.Merchants.Lookup(s)
}

// Label is like Lookup, but adds a merchant's name. Use it for display only.
func (k *KnownIdentifiers) Label(s *apiv1.Subject) string {
	return strings.TrimSpace(k.Lookup(s) + " " + k.Merchant(s).Name)
}

// RememberIdentifier caches a raw identifier in memory, indexed by its tokens (keyed hashes). Pages
// can then show the identifier instead of a token.
func (s *Session) RememberIdentifier(subject *apiv1.Subject, text string) {
	byToken := client.IdentifiersByToken{}
	for _, t := range subject.Tokens {
		byToken[hex.EncodeToString(t.Token)] = text
	}
	s.Identifiers.Add(byToken)
}

// SubjectOfEntry returns the subject that an inbox entry names, or nil.
func SubjectOfEntry(e *apiv1.InboxEntry) *apiv1.Subject {
	if len(e.Token.GetToken()) == 0 {
		return nil
	}
	return &apiv1.Subject{Kind: e.Kind, Tokens: []*apiv1.AskedToken{e.Token}}
}

// SubjectLink is a subject in a row, for the template "who".
type SubjectLink struct {
	Kind, Link string
	Identifier string // empty unless it is known
	Name       string // of a merchant in the desk's table
	Tag        string // the end of its token, which tells rows apart
	Tokens     *apiv1.Subject
}

// LinkSubject returns no link without a token.
func (pc *Page) LinkSubject(kind string, tokens ...*apiv1.AskedToken) SubjectLink {
	link := SubjectLink{Kind: pc.KindTitle(kind)}
	if len(tokens) == 0 || len(tokens[0].GetToken()) == 0 {
		return link
	}
	link.Tokens = &apiv1.Subject{Kind: kind, Tokens: tokens}
	link.Link = pc.AbsoluteURL(SubjectURL(link.Tokens))
	link.Identifier = pc.Session.Identifiers.Lookup(link.Tokens)
	link.Name = pc.Session.Identifiers.Merchant(link.Tokens).Name
	token := tokens[0].Token
	link.Tag = hex.EncodeToString(token[max(0, len(token)-3):])
	pc.Session.Identifiers.addTag(link.Tag, link.Tokens)
	return link
}

// AddMerchantCells adds a merchant's number and name, if they are known, and the subject's tag to each row below a
// sheet's titles.
func (pc *Page) AddMerchantCells(sheet [][]string, subjectOf func(row int) *apiv1.Subject) {
	sheet[0] = append(sheet[0], pc.Translate("Merchant number"), pc.Translate("Merchant name"), pc.Translate("{subject}Tag"))
	for i := range sheet[1:] {
		subject := subjectOf(i)
		link := pc.LinkSubject(subject.GetKind(), subject.GetTokens()...)
		number := pc.Session.Identifiers.Merchant(subject).Number
		if subject.GetKind() == risk.KindMerchant.String() {
			number = link.Identifier
		}
		if link.Tag != "" {
			link.Tag = "#" + link.Tag
		}
		sheet[i+1] = append(sheet[i+1], number, link.Name, link.Tag)
	}
}
