package exceptions

import (
	"context"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/grpc/metadata"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

const maxPersonBytes = 128

// changeByCaller returns an empty change with the node and the names of a call.
func (k *Keeper) changeByCaller(ctx context.Context) (check.Exception, error) {
	person := strings.Join(metadata.ValueFromIncomingContext(ctx, apiv1.PersonHeader), ", ")
	isHidden := func(r rune) bool { return !unicode.IsGraphic(r) }
	if len(person) > maxPersonBytes || !utf8.ValidString(person) || strings.ContainsFunc(person, isHidden) {
		return check.Exception{}, rpcerror.Errorf(problem.Invalid,
			"by: not a valid name; use one line of at most %d bytes", maxPersonBytes)
	}
	return check.Exception{By: k.nodeTiebreaker(), Person: maskPerson(person), Certificate: k.Caller(ctx).Name}, nil
}

// maskPerson masks the personal numbers in an author's name. An e-mail address is a usual name for staff, and
// must keep identifying the author.
func maskPerson(name string) string {
	if slices.ContainsFunc(mask.Find(name), func(m mask.Match) bool { return m.Kind != risk.KindEmail }) {
		return mask.Text(name)
	}
	return name
}

// originOf returns nil for an exception of the first release, which has no time.
func originOf(e *check.Exception) *apiv1.OverrideOrigin {
	if e.Changed == 0 {
		return nil
	}
	return &apiv1.OverrideOrigin{AtMs: e.Changed, Certificate: e.Certificate, Person: e.Person}
}
