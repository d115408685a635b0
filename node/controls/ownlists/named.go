package ownlists

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

// nameOf returns the name of the list that an import fills, or "" if the import gives an advice.
func nameOf(list *apiv1.OwnList) string { return listname.InAdvice(list.Advice) }

func isNamed(list *apiv1.OwnList) bool { return nameOf(list) != "" }

// adviceOf returns zero for an import into a named list.
func adviceOf(list *apiv1.OwnList) (risk.Advice, error) {
	if isNamed(list) {
		return 0, listname.Validate("only-here", nameOf(list))
	}
	return risk.ParseAdvice(list.Advice)
}
