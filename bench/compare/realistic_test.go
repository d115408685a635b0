package main

import (
	"cmp"
	"testing"
)

func TestOnlyARateWithoutDroppedRecordsCounts(t *testing.T) {
	for _, diskRate := range []float64{5_000, 50_000} {
		got, err := highestCompleteRate(func(rate float64) (realisticRun, error) {
			rate = cmp.Or(rate, 50_000)
			return realisticRun{rate: rate, unrecorded: max(0, 1-diskRate/rate)}, nil
		})
		if err != nil || got > diskRate || got < 0.89*diskRate {
			t.Errorf("a disk for %.0f checks a second: got %.0f; %v", diskRate, got, err)
		}
	}
}
