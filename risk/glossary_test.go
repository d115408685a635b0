package risk_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The glossary must explain every keyword that can appear in the response to a check.
func TestGlossaryExplainsResponseKeywords(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/glossary.md")
	if err != nil {
		t.Fatal(err)
	}
	var words []fmt.Stringer
	for a := risk.Allow; a.Valid(); a++ {
		words = append(words, a)
	}
	for p := risk.PhasePre; p.Valid(); p++ {
		words = append(words, p)
	}
	for p := risk.Purpose(1); p.Valid(); p <<= 1 {
		words = append(words, p)
	}
	for r := risk.RolePayer; r.Valid(); r++ {
		words = append(words, r)
	}
	for p := risk.CaseRoleSuspect; p.Valid(); p++ {
		words = append(words, p)
	}
	for l := risk.ListBlack; l.Valid(); l++ {
		words = append(words, l)
	}
	for o := risk.OriginOwn; o.Valid(); o++ {
		words = append(words, o)
	}
	words = append(words, risk.PendingSecond, risk.Active, risk.Suspended, risk.ReviewDue, risk.Renewed, risk.Expired, risk.Withdrawn, risk.LiftedError)
	for _, word := range words {
		if !strings.Contains(string(page), "`"+word.String()+"`") {
			t.Errorf("docs/reference/glossary.md does not explain %s (a %T)", word, word)
		}
	}
}
