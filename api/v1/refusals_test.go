package apiv1_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestFraudPercent(t *testing.T) {
	// An institution hides its count if the count is small. Few is the number of hidden counts.
	count := func(payments uint64, hiddenCounts uint32) *apiv1.Count {
		return &apiv1.Count{Payments: payments, Few: hiddenCounts}
	}
	for name, c := range map[string]struct {
		fraud, good *apiv1.Count
		from, to    int
		ok          bool
	}{
		"many outcomes":                    {count(1184, 0), count(56, 0), 94, 97, true},
		"only good payments":               {nil, count(20, 0), 0, 17, true},
		"only frauds":                      {count(20, 0), nil, 83, 100, true},
		"too few outcomes":                 {count(19, 0), nil, 0, 0, false},
		"no outcome":                       {nil, nil, 0, 0, false},
		"2 hidden counts of good payments": {count(400, 0), count(0, 2), 88, 100, true},
		"1 hidden count of frauds":         {count(0, 1), count(100, 0), 0, 24, true},
	} {
		r := &apiv1.Refusals{Fraud: c.fraud, Good: c.good}
		if from, to, ok := r.FraudPercent(); from != c.from || to != c.to || ok != c.ok {
			t.Errorf("%s: got %d to %d%%, %v; want %d to %d%%, %v", name, from, to, ok, c.from, c.to, c.ok)
		}
	}
}

func TestRefusalsAreMostlyWrongOnlyIfFraudShareIsClearlyBelowHalf(t *testing.T) {
	for fraud, want := range map[uint64]bool{0: true, 39: true, 45: false, 60: false} {
		r := &apiv1.Refusals{Fraud: &apiv1.Count{Payments: fraud}, Good: &apiv1.Count{Payments: 100 - fraud}}
		if r.IsMostlyWrong() != want {
			t.Errorf("%d frauds among 100 refusals: got IsMostlyWrong = %v, want the opposite", fraud, !want)
		}
	}
}
