package onboarding

import (
	"strings"

	"github.com/risknet/risknet/risk"
)

var terminationsListRef = risk.OriginNamed(risk.OriginOwn, strings.TrimPrefix(terminationsOrigin, "own:")).Ref.String()

// IsTerminationsList reports whether a listing with this origin reference belongs to a [Termination].
func IsTerminationsList(originRef string) bool { return originRef == terminationsListRef }
