package main

import "slices"

// suitesOf are all rows, in the order in which they are measured.
func suitesOf(o options) []suite {
	one := &network{size: 1, rules: 100, environment: manyConnections}
	realistic := &network{size: 1}
	five := &network{size: 5}
	sendsImages := &network{size: 3, environment: cuts}
	three := &network{size: 3}
	return []suite{
		{network: realistic, trials: realistic.realisticTrials(o)},
		{trials: []trial{inProcessTrial(o)}},
		{network: one, trials: slices.Concat([]trial{one.checkTrial(o)}, one.overloadTrials(o), []trial{one.jsonOverloadTrial(o)}, one.redisTrials(o))},
		{trials: []trial{coldRedisTrial(o)}},
		{network: five, trials: five.protectionTrials(o)},
		{trials: []trial{importTrial(o)}},
		{network: sendsImages, trials: sendsImages.millionTrials(o)},
		{trials: []trial{growthTrial(o)}},
		{trials: goTestTrials(o)},
		{network: three, trials: three.manyTrials(o)},
		scanSuite(o),
		soakSuite(o),
		{trials: []trial{truthTrial(o)}},
	}
}

func rowNames() (names []string) {
	for _, s := range suitesOf(options{}) {
		for _, t := range s.trials {
			for _, r := range t.rows {
				names = append(names, r.name)
			}
		}
	}
	for _, p := range pairings {
		for _, paired := range p.rows {
			for _, r := range paired.resultRows(p.peer()) {
				names = append(names, r.name)
			}
		}
	}
	return names
}
