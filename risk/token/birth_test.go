package token_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// [token.Normalise] refuses an identity number with a date of birth in the future.
// [token.NormaliseLegacy] accepts it, so that blacklist entries created by the first release can
// still be found.
func TestFutureDateOfBirthIsRefused(t *testing.T) {
	const number = "CN-ID/990101203001010210"
	synctest.Test(t, func(t *testing.T) {
		if _, err := token.Normalise(risk.KindPerson, number); err == nil || !strings.Contains(err.Error(), "impossible date of birth") {
			t.Errorf("in the year %d: got %v, want an error about the date of birth", time.Now().Year(), err)
		}
		if _, err := token.NormaliseLegacy(risk.KindPerson, number); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		if _, err := token.Normalise(risk.KindPerson, number); err != nil {
			t.Errorf("on the day of birth: %v", err)
		}
	})
}
