package risk

import (
	"regexp"

	"github.com/risknet/risknet/internal/problem"
)

// Fact is something that an institution knows about a payment, for its own rules. The own rule set
// declares how Value is read.
type Fact struct{ Name, Value string }

const (
	// FactPrefix begins the name of an own fact in rules, columns and Redis arguments.
	FactPrefix = "facts."
	// MaxFacts is the largest number of facts in an own rule set, and in a check.
	MaxFacts = 64
)

var (
	factNamePattern   = regexp.MustCompile(`^[a-z][a-z0-9_]{0,47}$`)
	manyDigitsPattern = regexp.MustCompile(`(\d\D*){7}`)
)

// IsFactName reports whether a name is valid. Names are stored, so one cannot have the digits of an
// identifier.
func IsFactName(name string) bool {
	return factNamePattern.MatchString(name) && !manyDigitsPattern.MatchString(name)
}

// ErrFactName describes the names that [IsFactName] accepts.
var ErrFactName = problem.Errorf("facts: a name is not valid; use up to 48 lower-case letters, underscores and at most six digits, as in model_score")

// ErrTooManyFacts is the error for a check with more than [MaxFacts].
var ErrTooManyFacts = problem.Errorf("facts: the check has more than %d facts; send only those that your own rule set declares", MaxFacts)
