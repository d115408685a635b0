package listfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// similarKinds maps an identifier kind to the kind that it is often confused with in column titles.
// Agents and companies are both identified by credit codes (Chinese registration numbers), and many
// tables call a card number an account.
var similarKinds = map[risk.Kind]risk.Kind{
	risk.KindAgent:   risk.KindCompany,
	risk.KindCompany: risk.KindAgent,
	risk.KindCard:    risk.KindAccount,
}

// adjustKind makes sure that the file has a column of the requested kind, r.kind. If the file only
// has a column of a similar kind, adjustKind converts that column, unless the user mapped it
// explicitly. If the file has identifiers of other kinds only, adjustKind returns an error. For
// JSON, it considers only the keys in keysInFile.
func (r *RowReader) adjustKind(o *RowOptions, keysInFile []string) error {
	if r.kind == 0 {
		return nil
	}
	similarIndex := -1
	var otherColumns []string
	for i, c := range r.Columns {
		kind, isKind := fieldKind(c.Field)
		if r.isUnmappedJSON && !slices.Contains(keysInFile, c.Name) {
			continue
		}
		switch {
		case c.Field == "value" || isKind && kind == r.kind:
			return nil
		case isKind && kind == similarKinds[r.kind] && i >= r.mappedCount && similarIndex < 0:
			similarIndex = i
		}
		if isKind {
			otherColumns = append(otherColumns, fmt.Sprintf("%q (%s)", c.Name, kind))
		}
	}
	if len(otherColumns) == 0 {
		return nil
	}
	if similarIndex >= 0 {
		role, _, hasRole := strings.Cut(r.Columns[similarIndex].Field, ".")
		field := r.kind.String()
		if hasRole {
			field = role + "." + field
		}
		if slices.Contains(o.Fields, field) {
			r.Columns[similarIndex].Field = field
			return nil
		}
	}
	return problem.Errorf("kind: the file has no %s column, only %s; %s", r.kind, strings.Join(otherColumns, ", "),
		problem.Remedy("select a column with --column NAME=%s, or change --kind",
			"select a column with NAME=%s under “Columns”, or change “Kind”", r.kind.String()))
}

// fieldKind returns the identifier kind of a field such as "phone" or "payee.phone".
func fieldKind(field string) (risk.Kind, bool) {
	if _, rest, hasRole := strings.Cut(field, "."); hasRole {
		field = rest
	}
	kind, err := risk.ParseKind(field)
	return kind, err == nil
}
