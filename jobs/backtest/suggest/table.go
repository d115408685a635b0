package suggest

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/scorecard"
)

// Of more payments than these, a sample is searched.
const (
	maxGoodRows  = 150_000
	maxFraudRows = 50_000
)

// table has the facts of the searched payments, in the order of time.
type table struct {
	columns []*column
	// worth is what stopping each row is worth: 0 for a good payment, and 1 for a payer's only fraud. The
	// frauds of one payer together are worth the root of their number, so that no single card decides.
	worth []float64
}

// column has the bin of each row. A number's bin counts the thresholds that it reaches. A word's bin is
// its index in words, or len(words) for a rare one.
type column struct {
	*feature
	bins       []uint8
	thresholds []int64
	words      []string

	numbers []int64  // by row, until there are bins
	texts   []string // likewise
}

var errCollected = errors.New("the earlier payments are over")

// collect replays the earlier payments with a set that reads all counters, and keeps what rules would read.
func (s *session) collect(ctx context.Context, features []*feature, searched *Counts) (*table, error) {
	t := &table{}
	for _, f := range features {
		t.columns = append(t.columns, &column{feature: f})
	}
	sampledShare := map[scorecard.Label]float64{
		scorecard.Good:  maxGoodRows / float64(searched.Good.Payments),
		scorecard.Fraud: maxFraudRows / float64(searched.Frauds.Payments),
	}
	random := rand.New(rand.NewPCG(1, 1))
	source, err := writeReaderOfCounters(features)
	if err != nil {
		return nil, err
	}
	err = s.replay(ctx, source, func(a *simulation.Answer) error {
		if a.Payment.At >= s.laterFrom {
			return errCollected
		}
		label := s.knownLabel(a.Payment)
		switch {
		case random.Float64() >= sampledShare[label]:
		case label == scorecard.Fraud:
			t.addRow(a, 1/math.Sqrt(float64(max(1, searched.fraudsByPayer[a.Payment.Payer]))))
		default:
			t.addRow(a, 0)
		}
		return nil
	})
	if !errors.Is(err, errCollected) {
		return nil, err
	}
	for _, c := range t.columns {
		c.makeBins()
	}
	return t, nil
}

func (t *table) addRow(a *simulation.Answer, worth float64) {
	t.worth = append(t.worth, worth)
	for _, c := range t.columns {
		if c.number != nil {
			c.numbers = append(c.numbers, c.number(a))
		} else {
			c.texts = append(c.texts, c.word(a))
		}
	}
}

// maxBins is more than the thresholds or words of any column.
const maxBins = 64

func (c *column) makeBins() {
	if c.number != nil {
		c.thresholds = chooseThresholds(c.numbers)
		for _, number := range c.numbers {
			bin, _ := slices.BinarySearch(c.thresholds, number+1)
			c.bins = append(c.bins, uint8(bin))
		}
		c.numbers = nil
		return
	}
	counts := map[string]int{}
	for _, text := range c.texts {
		counts[text]++
	}
	delete(counts, "")
	c.words = mostFrequent(counts)[:min(len(counts), maxBins-1)]
	for _, text := range c.texts {
		bin := slices.Index(c.words, text)
		if bin < 0 {
			bin = len(c.words)
		}
		c.bins = append(c.bins, uint8(bin))
	}
	c.texts = nil
}

// quantiles are finer at both ends, where a small budget is spent.
var quantiles = []float64{.001, .002, .005, .01, .02, .05, .1, .2, .3, .4, .5, .6, .7, .8, .85, .9, .95, .97, .98, .99, .995, .998, .999}

// chooseThresholds returns round numbers that divide the values, in order.
func chooseThresholds(numbers []int64) (thresholds []int64) {
	sorted := slices.Sorted(slices.Values(numbers))
	for _, quantile := range quantiles {
		number := sorted[int(quantile*float64(len(sorted)))]
		thresholds = append(thresholds, round(number), round(number+1))
	}
	thresholds = slices.DeleteFunc(thresholds, func(t int64) bool { return t <= sorted[0] || t > sorted[len(sorted)-1] })
	slices.Sort(thresholds)
	return slices.Compact(thresholds)
}

// round keeps the hours of a day as they are. A larger number keeps its first digit, and a 0 or a 5 after it.
func round(number int64) int64 {
	if number < 0 {
		return -round(-number)
	}
	if number <= 24 {
		return number
	}
	step := int64(5)
	for number >= 20*step {
		step *= 10
	}
	return (number + step/2) / step * step
}
