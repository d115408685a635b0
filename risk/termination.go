package risk

import (
	"strconv"
	"strings"
)

// Termination is the case of a terminated merchant. It warns other acquirers at onboarding, and stops no payment.
type Termination struct {
	Identifiers map[Kind]string // the merchant's number, and those of [OwnerKinds]
	Code        uint16
	Reference   string
	LastDay     string // such as 2031-12-31
}

// terminationsOrigin keeps terminations apart from the reports that stop payments. Because the row names its origin,
// an import of the row continues the case whatever the file is called.
const terminationsOrigin = "own:terminations"

// Table returns the titles and the one row of the file that an import reads. The row needs no flags.
func (t Termination) Table() [][]string {
	titles, row := []string{KindMerchant.String()}, []string{t.Identifiers[KindMerchant]}
	for _, kind := range OwnerKinds {
		titles, row = append(titles, kind.String()), append(row, t.Identifiers[kind])
	}
	titles = append(titles, "code", "reference", "expires", "purposes", "advice", "origin")
	row = append(row, strconv.Itoa(int(t.Code)), t.Reference, t.LastDay, PurposeOnboarding.String(), StepUp.String(), terminationsOrigin)
	return [][]string{titles, row}
}

// TerminationOrigin is the origin of every institution's terminations.
var TerminationOrigin = OriginNamed(OriginOwn, strings.TrimPrefix(terminationsOrigin, "own:"))
