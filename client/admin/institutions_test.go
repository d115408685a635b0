package admin

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestInstitutionLettersFollowAdmissionOrder(t *testing.T) {
	var institutions []*apiv1.Institution
	for i := range 28 {
		institutions = append(institutions, &apiv1.Institution{Reporter: risk.ID{byte(i)}.String(), AdmittedAtMs: int64(28 - i)})
	}
	letters := InstitutionLetters(institutions)
	for i, want := range map[byte]string{27: "A", 26: "B", 2: "Z", 1: "AA", 0: "AB"} {
		if got := letters[risk.ID{i}.String()]; got != want {
			t.Errorf("institution %d has %q, want %q", i, got, want)
		}
	}
}
