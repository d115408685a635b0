package client

import apiv1 "github.com/risknet/risknet/api/v1"

// InstitutionLetters maps each reporter ID to a short label: A, B, …, Z, AA, AB, … The labels are
// shown to users who may not see institution names. They follow the order of admission, so they
// never change.
func InstitutionLetters(institutions []*apiv1.Institution) map[string]string {
	letters := map[string]string{}
	for i, institution := range inOrderOfAdmission(institutions) {
		for n := i + 1; n > 0; n = (n - 1) / 26 {
			letters[institution.Reporter] = string(rune('A'+(n-1)%26)) + letters[institution.Reporter]
		}
	}
	return letters
}
