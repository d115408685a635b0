package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/risk"
)

// declaration declares an own fact, as its values in the history suggest. A payment that lacks the fact
// gets a usual value, in the search as in the rule.
type declaration struct {
	name         string
	factType     any // a text, or a list of words
	defaultValue string
}

// The limits of a declaration in a rule set.
const (
	maxFactNumber = 9_999_999_999
	maxFactWords  = 256
)

var (
	factWord = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[\pL\pN_.+-]{1,32}$`)
	})
	boolWords = map[string]string{
		"true": "true", "yes": "true", "y": "true", "是": "true", "false": "false", "no": "false", "n": "false", "否": "false",
	}
)

func ownFeatures(h *history.History) (features []*feature, unused []string) {
	countsByFact := map[string]map[string]int{}
	var facts []risk.Fact
	for i := range h.Payments {
		facts = h.AppendFacts(facts[:0], &h.Payments[i])
		for _, f := range facts {
			if countsByFact[f.Name] == nil {
				countsByFact[f.Name] = map[string]int{}
			}
			countsByFact[f.Name][plainValue(f.Value)]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(countsByFact)) {
		counts := countsByFact[name]
		f := cmp.Or(numberFeature(name, counts), boolFeature(name, counts), wordFeature(name, counts))
		if f == nil {
			unused = append(unused, name)
			continue
		}
		f.fact, f.meaning, f.own.name = risk.FactPrefix+name, i18n.Pair(name, name), name
		features = append(features, f)
	}
	return features, unused
}

// plainValue gives one spelling to the values that a rule takes as equal.
func plainValue(text string) string { return strings.ToLower(strings.TrimSuffix(text, ".0")) }

func factOf(a *simulation.Answer, name string) string {
	for _, f := range a.OwnFacts {
		if f.Name == name {
			return plainValue(f.Value)
		}
	}
	return ""
}

// numberFeature returns nil unless all values are whole numbers. The range leaves room for later values.
func numberFeature(name string, counts map[string]int) *feature {
	countsByNumber, total := map[int64]int{}, 0
	for text, count := range counts {
		number, err := strconv.ParseInt(text, 10, 64)
		if err != nil || max(number, -number) > maxFactNumber {
			return nil
		}
		countsByNumber[number] += count
		total += count
	}
	numbers := slices.Sorted(maps.Keys(countsByNumber))
	median := numbers[0]
	for i, below := 0, 0; 2*below < total; i++ {
		median = numbers[i]
		below += countsByNumber[median]
	}
	low, high := -powerOfTenAbove(-numbers[0]), powerOfTenAbove(numbers[len(numbers)-1])
	return &feature{
		own: &declaration{factType: fmt.Sprintf("%d..%d", low, high), defaultValue: strconv.FormatInt(median, 10)},
		number: func(a *simulation.Answer) int64 {
			if number, err := strconv.ParseInt(factOf(a, name), 10, 64); err == nil {
				return number
			}
			return median
		},
	}
}

// powerOfTenAbove returns 0 for a number that is not positive.
func powerOfTenAbove(number int64) int64 {
	if number <= 0 {
		return 0
	}
	power := int64(10)
	for power <= number {
		power *= 10
	}
	return min(power, maxFactNumber)
}

func boolFeature(name string, counts map[string]int) *feature {
	for text := range counts {
		if boolWords[text] == "" {
			return nil
		}
	}
	usual := boolWords[mostFrequent(counts)[0]]
	return &feature{
		own: &declaration{factType: "bool", defaultValue: usual}, isBool: true,
		word: func(a *simulation.Answer) string { return cmp.Or(boolWords[factOf(a, name)], usual) },
	}
}

// wordFeature returns nil if the values are too many, no words, or numbers with decimals.
func wordFeature(name string, counts map[string]int) *feature {
	words := mostFrequent(counts)
	isUnfit := func(word string) bool {
		_, err := strconv.ParseFloat(word, 64)
		return !factWord().MatchString(word) || err == nil && strings.Contains(word, ".")
	}
	if len(words) > maxFactWords || slices.ContainsFunc(words, isUnfit) {
		return nil
	}
	return &feature{
		own:  &declaration{factType: words, defaultValue: words[0]},
		word: func(a *simulation.Answer) string { return cmp.Or(factOf(a, name), words[0]) },
	}
}

// mostFrequent returns the words in the order of their counts.
func mostFrequent(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
}
