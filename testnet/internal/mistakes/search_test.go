//go:build guides

package mistakes

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// search plays the sequence of one seed, and the candidates of the shrinker if it fails. A game
// takes about a second, so only those candidates are played that simplify the shortest failure.
type search struct {
	t      *testing.T
	seed   int
	counts tally
	start  time.Time

	shortest *outcome // nil until a sequence fails
	passed   map[string]bool
}

func (s *search) try(t *rapid.T) {
	candidate := drawSequence(t)
	if s.shortest == nil {
		s.playFirst(candidate)
	}
	if s.shortest != nil && s.failsAlike(candidate) {
		t.Fatalf("RISKNET_MISTAKES_SEED=%d\n%s", s.seed, s.shortest)
	}
}

func (s *search) playFirst(first sequence) {
	s.counts["sequences"]++
	result := play(s.t, first, s.counts)
	if result.failure == nil {
		return
	}
	elapsed := time.Since(s.start).Round(time.Second)
	s.t.Logf("seed %d fails after %s at step %d: %v", s.seed, elapsed, len(result.played.steps), result.failure)
	s.shortest = &result
	s.removeBlocks()
}

// removeBlocks leaves out halves, quarters and so on of the shortest failure. The shrinker of rapid
// removes one step at a time, which takes minutes for a long sequence.
func (s *search) removeBlocks() {
	for size := len(s.shortest.played.steps) / 2; size >= 2; size /= 2 {
		for from := 0; from+size < len(s.shortest.played.steps); {
			candidate := s.shortest.played
			candidate.steps = slices.Concat(candidate.steps[:from], candidate.steps[from+size:])
			if !s.failsAlike(candidate) {
				from += size
			}
		}
	}
}

// failsAlike reports whether a candidate breaks the same rule as the shortest failure, which it then replaces.
func (s *search) failsAlike(candidate sequence) bool {
	candidate.steps = commonSteps(candidate.steps, s.shortest.played.steps)
	key := fmt.Sprint(candidate)
	if key == fmt.Sprint(s.shortest.played) {
		return true
	}
	last, hasSteps := latest(candidate.steps, 0)
	failed, _ := latest(s.shortest.played.steps, 0)
	if !hasSteps || !last.simplifies(failed) || s.passed[key] {
		return false
	}
	result := play(s.t, candidate, tally{})
	if result.failure == nil || result.failure.rule != s.shortest.failure.rule {
		s.passed[key] = true
		return false
	}
	s.shortest = &result
	return true
}

// commonSteps returns the steps of candidate that are also in original, in the same or a simpler form.
func commonSteps(candidate, original []step) (common []step) {
	for _, next := range candidate {
		if match := slices.IndexFunc(original, next.simplifies); match >= 0 {
			common = append(common, next)
			original = original[match+1:]
		}
	}
	return common
}

// simplifies reports whether s equals other, except that it may have fewer merchants or a lower age.
func (s step) simplifies(other step) bool {
	isSimpler := s.merchants&^other.merchants == 0 && s.age <= other.age
	s.merchants, s.age = other.merchants, other.age
	return isSimpler && s == other
}
