package client

import apiv1 "github.com/risknet/risknet/api/v1"

// InstitutionLetters returns the letters of each institution, by its reporting id: A, B, …, Z, AA, AB, … People who
// do not know the names of institutions read these letters in their place. They follow the order of admission, so an
// institution's letters never change.
func InstitutionLetters(institutions []*apiv1.Institution) map[string]string {
	letters := map[string]string{}
	for i, institution := range inOrderOfAdmission(institutions) {
		for n := i + 1; n > 0; n = (n - 1) / 26 {
			letters[institution.Reporter] = string(rune('A'+(n-1)%26)) + letters[institution.Reporter]
		}
	}
	return letters
}
