package listfile

import (
	"regexp"

	"github.com/risknet/risknet/risk"
)

// A Chinese identity number of 15 digits has no check character, so it needs the prefix "CN-ID/". The reader
// adds the prefix in a column whose title says that it has identity numbers.

var (
	identityNumberTitle = regexp.MustCompile(`身[份分][证證]|公民身份|[证證]件[号號]|(?:^|[_.])(?:id|identity|cert)_?(?:card|no|num)`)
	shortIdentityNumber = regexp.MustCompile(`^\d{6}[ -]?\d{6}[ -]?\d{3}$`)
)

// findIdentityColumns sets r.identityColumns.
func (r *RowReader) findIdentityColumns() {
	r.identityColumns = nil
	for i, c := range r.Columns {
		kind, _ := fieldKind(c.Field)
		if c.Field == "value" {
			kind = r.kind
		}
		if kind == risk.KindPerson && identityNumberTitle.MatchString(NormaliseTitle(c.Name)) {
			r.identityColumns = append(r.identityColumns, i)
		}
	}
}

func completeShortIdentityNumber(cell string) string {
	if number := normaliseCell(cell); len(number) < len("110105194912310021") && shortIdentityNumber.MatchString(number) {
		return "CN-ID/" + number
	}
	return cell
}
