package history

import (
	"cmp"
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/token"
)

// subjectColumn is a column of identifiers.
type subjectColumn struct {
	index   int
	field   string
	role    risk.Role
	kind    risk.Kind
	isTyped bool // its values should be of their kind
	// known spares the normalising of a value that comes again.
	known map[string]subject
}

type subject struct {
	id          ID // None for a placeholder
	isNotOfKind bool
	damage      damage
}

// findSubjectColumns returns the columns of identifiers. The first one of the payer, and of the payee,
// that a row has filled stands for that party.
func findSubjectColumns(columns []listfile.Column) (found []subjectColumn) {
	for i, c := range columns {
		if s, isSubject := parseSubjectField(c.Field); isSubject {
			s.index, s.field, s.known = i, c.Field, map[string]subject{}
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b subjectColumn) int { return cmp.Compare(a.rank(), b.rank()) })
	return found
}

func parseSubjectField(field string) (s subjectColumn, isSubject bool) {
	switch field {
	case fieldPayer:
		return subjectColumn{role: risk.RolePayer, kind: risk.KindAccount}, true
	case fieldPayee:
		return subjectColumn{role: risk.RolePayee, kind: risk.KindMerchant}, true
	}
	roleName, kindName, hasRole := strings.Cut(field, ".")
	if !hasRole {
		roleName, kindName = risk.RoleOther.String(), field
	}
	role, roleErr := risk.ParseRole(roleName)
	kind, kindErr := risk.ParseKind(kindName)
	if !hasRole && (isPlace(kind) || kind == risk.KindMerchant) {
		role = risk.RolePayee
	}
	return subjectColumn{role: role, kind: kind, isTyped: true}, roleErr == nil && kindErr == nil
}

func isPlace(kind risk.Kind) bool { return kind == risk.KindTerminal || kind == risk.KindStore }

func (c *subjectColumn) rank() int {
	switch {
	case c.kind == risk.KindTerminal:
		return -3
	case c.kind == risk.KindStore:
		return -2
	case !c.isTyped:
		return -1
	}
	return int(c.kind)
}

// identify returns the identifier in a cell. One that is not of its kind is taken as it is written.
func (c *subjectColumn) identify(b *Builder, text string) subject {
	if s, isKnown := c.known[text]; isKnown {
		return s
	}
	s := subject{id: None, damage: damageOf(text)}
	value, isOfKind := c.normalise(text)
	if value != "" && s.damage == 0 {
		s = subject{id: b.Identify(c.kind, value), isNotOfKind: !isOfKind}
		if names := b.history.payeeNames; blame.HasPayers(c.kind) && (names[s.id] == "" || text < names[s.id]) {
			names[s.id] = strings.Clone(text) // the same spelling for any order of the rows
		}
	}
	if len(c.known) == maxKnownSubjects {
		clear(c.known)
	}
	c.known[strings.Clone(text)] = s
	return s
}

const maxKnownSubjects = 1 << 20

// normalise returns "" for a placeholder, which a node would not count either. Payers, payees and
// terminals may be numbered from 0.
func (c *subjectColumn) normalise(text string) (value string, isOfKind bool) {
	text = listfile.RemoveZeroDecimals(text)
	if text != "0" && (token.IsMissing(text) || c.role == risk.RolePayer && isSharedByPayers(c.kind, text)) {
		return "", true
	}
	if token.LacksID(c.kind, text) {
		return "", true
	}
	if !c.isTyped {
		return text, true
	}
	if token.IsMissingNumber(text) && (text != "0" || c.kind != risk.KindTerminal) {
		return "", true
	}
	normalised, err := token.Normalise(c.kind, text)
	if err != nil {
		return text, false
	}
	if reason := token.WhyNonIdentifying(normalised); reason == token.Placeholder || reason == token.Unrouted {
		return "", true
	}
	return normalised.Value, true
}

// readSubjects gives a payment the identifiers of a row.
func (t *paymentTable) readSubjects(p *Payment, cells []string, channel string) {
	p.Payer, p.Payee = None, None
	for i := range t.subjects {
		c := &t.subjects[i]
		if cells[c.index] == "" {
			continue
		}
		s := c.identify(t.builder, cells[c.index])
		if s.damage != 0 {
			t.odd.addDamaged(s.damage, c.field)
		}
		if s.isNotOfKind {
			t.remarks.NotOfKind[c.field]++
		}
		switch {
		case s.id == None:
		case c.role == risk.RolePayer && p.Payer == None:
			p.Payer = s.id
		case c.role == risk.RolePayee && p.Payee == None:
			p.Payee = s.id
			p.IsAtPlace = isPlace(c.kind) || c.isTyped && c.kind == risk.KindMerchant && isAtCounter(channel)
		default:
			t.builder.addSubject(c.role, s.id)
		}
	}
}

// readTransactionID returns "" for an id that many payments would share.
func (r *Reader) readTransactionID(cells []string, indexes []int) string {
	id := firstFilled(cells, indexes)
	if d := damageOf(id); d != 0 {
		r.odd.addDamaged(d, fieldID)
		return ""
	}
	return id
}

func isAtCounter(channel string) bool {
	word, _ := risk.Channels.Canonical(channel)
	return word == "pos"
}
