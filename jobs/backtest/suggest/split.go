package suggest

import (
	"slices"
	"sort"
	"time"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
)

const (
	// minSearchedShare is the share of the payments that lies before the earliest possible split.
	minSearchedShare = 0.6
	// With fewer defrauded payers, a rule describes individuals rather than a fraud pattern.
	minSearchedPayers = 20
	minLaterPayers    = 10

	// MinDefraudedPayers is the number of defrauded payers below which no history can be searched.
	MinDefraudedPayers = minSearchedPayers + minLaterPayers
)

// split divides a history into the earlier payments, which are searched, and the later ones, which validate
// the rules. Times are in milliseconds.
type split struct {
	laterFrom int64
	delay     time.Duration

	labelledFrom int64 // the time of the first known fraud
	usualWait    int64 // the median time until a known fraud was reported
}

// chooseSplit splits at minSearchedShare of the payments, or later if the labels are mostly recent. It
// moves the split until at least as many defrauded payers are known before it as remain after it, but
// leaves minLaterPayers. It depends only on label counts, so no rule's result can influence it.
func chooseSplit(h *history.History, delay time.Duration) split {
	frauds := findFrauds(h)
	choices := h.Payments[int(minSearchedShare*float64(len(h.Payments))):]
	best := sort.Search(len(choices)-1, func(i int) bool {
		known, later := split{laterFrom: choices[i].At, delay: delay}.countPayers(h, frauds)
		_, laterAtNext := split{laterFrom: choices[i+1].At, delay: delay}.countPayers(h, frauds)
		return known >= max(later, minSearchedPayers) || laterAtNext < minLaterPayers
	})
	return splitAt(h, choices[best].At, delay)
}

func splitAt(h *history.History, laterFrom int64, delay time.Duration) split {
	s := split{laterFrom: laterFrom, delay: delay}
	known := slices.DeleteFunc(findFrauds(h), func(p *history.Payment) bool { return !s.isKnownFraud(p) })
	if len(known) > 0 {
		s.labelledFrom, s.usualWait = known[0].At, medianWait(known, delay)
	}
	return s
}

func findFrauds(h *history.History) (frauds []*history.Payment) {
	for i := range h.Payments {
		if p := &h.Payments[i]; p.IsFraud() {
			frauds = append(frauds, p)
		}
	}
	return frauds
}

// countPayers returns the numbers of defrauded payers who are known at the split, and who follow it.
func (s split) countPayers(h *history.History, frauds []*history.Payment) (known, later int) {
	var before, after Counts
	for _, p := range frauds {
		switch {
		case p.At >= s.laterFrom:
			after.add(h, p, p.Label)
		case s.isKnownFraud(p):
			before.add(h, p, p.Label)
		}
	}
	return before.DefraudedPayers, after.DefraudedPayers
}

func medianWait(frauds []*history.Payment, delay time.Duration) int64 {
	waits := make([]int64, len(frauds))
	for i, p := range frauds {
		waits[i] = p.KnownAt(delay) - p.At
	}
	slices.Sort(waits)
	return waits[len(waits)/2]
}

func (s split) isKnownFraud(p *history.Payment) bool {
	return p.IsFraud() && p.At < s.laterFrom && p.KnownAt(s.delay) <= s.laterFrom
}

// knownLabel returns the label of an earlier payment as it was known at the split. A payment is not known
// to be good if it precedes the first fraud, because labelling may not have begun yet, or if the usual
// wait for a report has not passed.
func (s split) knownLabel(p *history.Payment) scorecard.Label {
	switch {
	case s.isKnownFraud(p) || p.Label == scorecard.Neither:
		return p.Label
	case p.At < s.labelledFrom || p.At > s.laterFrom-s.usualWait:
		return scorecard.Neither
	}
	return scorecard.Good
}
