package token

import (
	"strconv"
	"strings"
	"time"
)

// validateBirthDate refuses a Chinese identity number with a date of birth in the future. It
// accepts tomorrow's date in UTC, because tomorrow has already begun in some time zones.
func validateBirthDate(value string) error {
	number, ok := strings.CutPrefix(value, chineseIDPrefix)
	if !ok || len(number) < 14 {
		return nil
	}
	year, month, day := time.Now().UTC().Add(24 * time.Hour).Date()
	if birthDate, err := strconv.Atoi(number[6:14]); err == nil && birthDate > year*10000+int(month)*100+day {
		return errIDDate
	}
	return nil
}
