package listfile

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A published list is a sanctions list, such as that of the UN or the US Treasury. It has one
// record for each party (a person or company), with several identifiers. Each identifier becomes a
// separate row, so that an invalid identifier does not block the others.

// partyReader iterates over the records of a published list. It returns io.EOF at the end.
type partyReader interface{ next() (party, error) }

// party is one record of a list.
type party struct {
	line      int    // line at which the record begins
	reference string // the record's ID in the list
	listed    string // date of listing
	delisted  string // date of removal from the list
	ids       []identifier
}

// identifier is one identifier of a party. If err is set, the identifier is invalid and cannot be
// imported.
type identifier struct {
	kind        risk.Kind
	value       string
	text        string // the text in the source
	err         error
	isWeakAlias bool   // an uncertain alias; it goes on the watch list
	skipReason  string // why it is skipped; empty if it is imported
}

// partyColumns are the columns for the rows of a published list.
var partyColumns = func() (columns []Column) {
	for _, kind := range []risk.Kind{risk.KindPerson, risk.KindCompany, risk.KindEmail, risk.KindDomain,
		risk.KindIP, risk.KindURL, risk.KindPhone, risk.KindWallet} {
		columns = append(columns, Column{Name: kind.String(), Field: kind.String()})
	}
	for _, field := range []string{"reference", "listed", "delisted", "list", "advice"} {
		columns = append(columns, Column{Name: field, Field: field})
	}
	return columns
}()

func (p *party) row(id *identifier) Row {
	row := newRow(p.line, strings.TrimPrefix(p.reference+": "+id.text, ": "), id.err)
	if row.err != nil {
		return row
	}
	row.Cells = make([]string, len(partyColumns))
	set := func(field, value string) {
		row.Cells[slices.IndexFunc(partyColumns, func(c Column) bool { return c.Field == field })] = value
	}
	set(id.kind.String(), id.value)
	set("reference", p.reference)
	set("listed", p.listed)
	set("delisted", p.delisted)
	if id.isWeakAlias {
		set("list", risk.ListWatch.String())
		set("advice", risk.Observe.String())
	}
	return row
}

// nextSanctionsRow returns the next row of the current record, or the first row of the next record.
func (r *RowReader) nextSanctionsRow() (Row, error) {
	for len(r.queuedRows) == 0 {
		p, err := r.sanctionsList.next()
		if err != nil {
			return Row{Line: p.line}, err
		}
		if r.onlyKind != 0 { // keep identifiers of unknown kind (0), so that their errors are reported
			p.ids = slices.DeleteFunc(p.ids, func(id identifier) bool { return id.kind != 0 && id.kind != r.onlyKind })
		}
		for i := range p.ids {
			if reason := p.ids[i].skipReason; reason == "" {
				r.queuedRows = append(r.queuedRows, p.row(&p.ids[i]))
			} else {
				r.countSkipped(reason)
			}
		}
	}
	row := r.queuedRows[0]
	r.queuedRows = r.queuedRows[1:]
	return row, nil
}

// SkippedByReason returns the number of deliberately skipped records and identifiers, by reason.
// Rejected rows are not included.
func (r *RowReader) SkippedByReason() map[string]int { return r.skipCounts }

// MissingFile returns "alt.csv" if the US Treasury list was read without that file of aliases, and
// else "sdn_comments.csv" if some remarks stayed cut off. Otherwise it returns "".
func (r *RowReader) MissingFile() string {
	switch treasury, ok := r.sanctionsList.(*usTreasuryReader); {
	case ok && !treasury.hasAliases:
		return "alt.csv"
	case ok && len(treasury.lacksRest) > 0:
		return "sdn_comments.csv"
	}
	return ""
}

// LacksRemarks reports whether the remarks of the record with the given reference stayed cut off.
func (r *RowReader) LacksRemarks(reference string) bool {
	treasury, ok := r.sanctionsList.(*usTreasuryReader)
	return ok && treasury.lacksRest[reference]
}

// IsPublishedList reports whether the file is a published sanctions list.
func (r *RowReader) IsPublishedList() bool { return r.sanctionsList != nil }

// WeakAliasKinds returns the identifier kinds that may have weak (uncertain) aliases. These aliases go on
// the watch list.
func (r *RowReader) WeakAliasKinds() (kinds []risk.Kind) {
	for _, kind := range []risk.Kind{risk.KindPerson, risk.KindCompany} {
		if r.sanctionsList != nil && (r.onlyKind == 0 || r.onlyKind == kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// LacksAliases reports whether the record with the given reference may be missing aliases because
// the alias file was not read; see [RowReader.MissingFile].
func (r *RowReader) LacksAliases(reference string) bool {
	treasury, ok := r.sanctionsList.(*usTreasuryReader)
	return ok && treasury.lacksAliases(reference)
}

// addSite adds a web site. An address without a path is added as a domain or IP address, to cover
// the whole host. Any other address is added as a URL.
func (p *party) addSite(text string) {
	id := identifier{kind: risk.KindURL, value: text, text: text}
	if !strings.Contains(text, "://") {
		id.value = "https://" + text
	}
	if u, err := url.Parse(id.value); err == nil && strings.Trim(u.Path, "/") == "" && u.RawQuery == "" {
		id.kind, id.value = risk.KindDomain, u.Hostname()
		if _, err := netip.ParseAddr(id.value); err == nil {
			id.kind = risk.KindIP
		} else if withoutWWW, found := strings.CutPrefix(strings.ToLower(id.value), "www."); found && strings.Contains(withoutWWW, ".") {
			id.value = withoutWWW
		}
	}
	p.ids = append(p.ids, id)
}

// addPhone adds a phone number. Most lists omit the leading +, so addPhone assumes that a long
// number begins with a country code.
func (p *party) addPhone(text string) {
	id := identifier{kind: risk.KindPhone, value: text, text: text}
	digits := strings.Map(func(c rune) rune {
		if '0' <= c && c <= '9' {
			return c
		}
		return -1
	}, text)
	switch {
	case strings.HasPrefix(text, "+") || strings.HasPrefix(digits, "00"):
	case strings.HasPrefix(text, "(") || len(digits) >= 11 && digits[0] != '0':
		id.value = "+" + text
	default:
		id.err = problem.Errorf("phone: the number has no country code; report it manually in the form +86 138 0013 8000")
	}
	p.ids = append(p.ids, id)
}

// withRole adds a payment role to a user's column mapping if the title implies one. For example,
// mapping "payer mobile" to "phone" yields "payer.phone".
// It changes only payment files. These are the files with o.Repeat set, since a payment can have
// several columns for one field.
func (o *RowOptions) withRole(c Column, title string) Column {
	if _, isKind := fieldKind(c.Field); !isKind || !o.Repeat || strings.Contains(c.Field, ".") {
		return c
	}
	role, _ := splitRole(title)
	if partyRole, _, found := strings.Cut(o.field(title), "."); found {
		role = partyRole + "."
	} else if partyRole := paymentRoles[strings.TrimSuffix(role, ".")]; partyRole != "" {
		role = partyRole
	}
	if slices.Contains(o.Fields, role+c.Field) {
		c.Field = role + c.Field
	}
	return c
}

// refuseOverlookedColumn returns an error if a payment file has no column for the amount, payer or
// payee, but has an unused column that might hold it. Without this information, a risky payment
// could be allowed.
func (r *RowReader) refuseOverlookedColumn() error {
	if !r.isPayments {
		return nil
	}
	hasParty := func(role string) bool {
		return slices.ContainsFunc(r.Columns, func(c Column) bool {
			_, isKind := fieldKind(c.Field)
			return c.Field+"." == role || isKind && (strings.HasPrefix(c.Field, role) || role == "payer." && !strings.Contains(c.Field, "."))
		})
	}
	for _, title := range r.Unused {
		field := fieldAtEnd(title)
		kind, isKind := fieldKind(field)
		switch {
		case field == "amount" && !r.hasField("amount") && !r.hasField("amount_decimal"):
			return problem.Errorf("line %d: header: no amount column was recognized, but %q may be one; if so, %s; if not, remove that column",
				r.headerLine, title, mapColumnRemedy(title, "amount"))
		case !isKind || !slices.Contains(personalKinds, kind) && kind != risk.KindMerchant:
		case !hasParty("payee."), !hasParty("payer."):
			return problem.Errorf("line %d: header: %q may belong to the payer or to the payee; %s; if it belongs to neither, map it to %s", r.headerLine, title,
				problem.Remedy("use --column %s or --column %s",
					"enter %s or %s under “Columns”",
					problem.Mapping{Title: title, Field: "payer." + field}, problem.Mapping{Title: title, Field: "payee." + field}),
				"other."+field)
		}
	}
	return nil
}

// fieldAtEnd returns the field for the longest known suffix of a title: "amount" for paid_amount.
func fieldAtEnd(title string) string {
	name := NormaliseTitle(title)
	for i := range name {
		if i > 0 && (name[i-1] == '_' || name[i] >= utf8.RuneSelf) && fieldsByTitle[name[i:]] != "" {
			return fieldsByTitle[name[i:]]
		}
	}
	return ""
}
