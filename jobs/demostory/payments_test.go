package demostory

import (
	"html"
	"reflect"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/jobs/explain"
)

func TestADayIsRepeatableAndItsOrdersAreUnique(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	orders := map[string]bool{}
	for number := -3; number < 3; number++ {
		payments := Day(start, number)
		if !reflect.DeepEqual(payments, Day(start, number)) {
			t.Errorf("day %d differs the second time", number)
		}
		midnight, cheated := start.AddDate(0, 0, number), 0
		for _, p := range payments {
			if orders[p.Order] || p.At.Before(midnight) || !p.At.Before(midnight.AddDate(0, 0, 1)) || !p.KnownAt.After(p.At) {
				t.Fatalf("day %d has the payment %+v", number, p)
			}
			orders[p.Order] = true
			if p.IsFraud && p.Merchant >= honestMerchants {
				cheated++
			}
		}
		if cheated == 0 {
			t.Errorf("no false shop cheats on day %d", number)
		}
	}
}

func TestNamesAreUniqueAndValid(t *testing.T) {
	for _, chinese := range []bool{false, true} {
		names := map[string]bool{}
		for _, m := range Merchants() {
			names[m.Name(chinese)] = true
		}
		if len(names) != len(Merchants()) {
			t.Errorf("%d merchants have %d names", len(Merchants()), len(names))
		}
		for _, institution := range []explain.Text{Hub, Acquirer, Wallet, Bank, Auditor, Applicant} {
			if name := institution.In(chinese, nil); !identity.IsName(name) {
				t.Errorf("%q cannot be in a certificate", name)
			}
		}
	}
}

func TestNotesFollowThePage(t *testing.T) {
	for _, note := range notes {
		for _, chinese := range []bool{false, true} {
			if got := TranslateNotes(html.EscapeString(note.In(!chinese, nil)), chinese); got != note.In(chinese, nil) {
				t.Errorf("got %q, want %q", got, note.In(chinese, nil))
			}
		}
	}
}
