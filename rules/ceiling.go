package rules

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// This file finds out which listings a rule depends on, by evaluating the rule again without them. That works for
// any spelling of a condition.

// outcome is the result of evaluating a rule once.
type outcome uint8

const (
	unmatched outcome = iota
	fired
	failed
)

func outcomeOf(fires bool, err error) outcome {
	switch {
	case err != nil:
		return failed
	case fires:
		return fired
	}
	return unmatched
}

// match is a rule that fired or failed on one view of the evidence.
type match struct {
	position int // in index.rules
	view     selection
	outcome  outcome
}

// decideOnEvidence is the part of [Program.Decide] for facts with evidence.
func (d *Decision) decideOnEvidence(p *Program, f *Facts, byWords *bitset, spellings *paymentSpellings) {
	idx := &p.index[phaseOf(f.Payment.Phase)]
	var buffer [4]selection
	views := f.appendViews(buffer[:0])
	listed := f.groupsOf(f.allEvidence)
	d.matches = d.matches[:0]
	for _, view := range slices.Backward(views) { // ends with all evidence shown
		d.findMatches(p, f, view, *byWords, spellings)
	}
	if len(views) > 1 {
		slices.SortFunc(d.matches, func(a, b match) int { return cmp.Or(a.position-b.position, cmp.Compare(a.view, b.view)) })
	}
	for rest := d.matches; len(rest) > 0; {
		position := rest[0].position
		r := idx.rules[position]
		e := evaluation{program: p, rule: r, facts: f, spellings: spellings, read: f.evidenceAbout(r.listingsRead)}
		for ; len(rest) > 0 && rest[0].position == position; rest = rest[1:] {
			if r.Mode != Shadow {
				e.addMatch(rest[0])
			}
		}
		d.addEvaluation(&e, listed)
	}
	f.show(f.allEvidence)
}

// findMatches evaluates the marked rules on one view. A partial view applies only to rules that read one of its
// listings, so that a rule can still test for the absence of a listing.
func (d *Decision) findMatches(p *Program, f *Facts, view selection, marked bitset, spellings *paymentSpellings) {
	idx, listed := &p.index[phaseOf(f.Payment.Phase)], f.groupsOf(view)
	isPartial, changed := view != f.allEvidence, f.groupsChangedBy(view)
	if view&accusedVictims != 0 && changed&idx.victimsRead == 0 {
		return
	}
	f.show(view)
	idx.narrowToCandidates(f, listed, &marked)
	if spellings != nil {
		idx.markReaders(spellings.fields, &marked)
	}
	for w, word := range marked[:idx.bitsetLen] {
		for ; word != 0; word &= word - 1 {
			position := w*64 + bits.TrailingZeros64(word)
			r := idx.rules[position]
			if isPartial && (r.listingsRead&listed == 0 || r.listingsRead&changed == 0) {
				continue
			}
			if result := outcomeOf(r.fires(p.table, f, spellings)); result != unmatched && !r.borrowsList(p.table, f, spellings) {
				d.matches = append(d.matches, match{position, view, result})
			}
		}
	}
}

func (d *Decision) addEvaluation(e *evaluation, listed subjects) {
	r := e.rule
	if r.Mode == Shadow {
		d.Shadow = append(d.Shadow, r.Rule)
		return
	}
	for result := fired; result <= failed; result++ {
		found := &e.findings[result]
		if found.advice == 0 {
			continue
		}
		d.addEffect(e.effect(result, found.advice), r.grounds(listed))
		for _, advice := range [...]risk.Advice{risk.Limit, risk.StepUp} {
			if found.duties&^duty.Of(found.advice)&duty.Of(advice) != 0 {
				d.Effects = append(d.Effects, e.effect(result, advice))
			}
		}
		if found.advice == risk.Deny && duty.DenyHoldsPayout(e.facts.Protocol, &e.facts.Payment) && e.restsOnPayee(result) {
			d.Effects = append(d.Effects, e.effect(result, risk.HoldFunds))
		}
	}
}

// evaluation works out the advice of one rule.
type evaluation struct {
	program   *Program
	rule      *compiledRule
	facts     *Facts
	spellings *paymentSpellings
	read      selection           // the evidence that the rule can read
	findings  [failed + 1]finding // by outcome
}

// finding is the advice for one outcome of a rule.
type finding struct {
	advice   risk.Advice // the strictest that the evidence justifies; zero if the outcome did not occur
	evidence selection   // justifies that advice
	duties   duty.Set    // includes the duties that a part of the evidence would impose
}

// addMatch adds the advice for a match on one view.
func (e *evaluation) addMatch(m match) {
	capped := e.findCaps(m)
	for result := fired; result <= failed; result++ {
		total, advice := &e.findings[result], capped[result].advice
		if advice == 0 {
			continue
		}
		total.duties |= duty.Of(advice) | e.dutiesOfWeakerEvidence(m.view, result, advice)
		if advice > total.advice {
			total.advice, total.evidence = advice, capped[result].evidence
		}
	}
}

// findCaps removes the listings with the lowest cap until the rule no longer matches. The cap of the last ones
// removed is the rule's cap.
func (e *evaluation) findCaps(m match) (capped [failed + 1]finding) {
	for selected, result := m.view, m.outcome; result != unmatched; result = e.run(selected) {
		wanted := e.rule.Advice
		if result == failed {
			wanted = e.program.OnError(e.facts.Payment.Phase)
		}
		ceiling := (selected & e.read).lowestCap()
		if advice := min(wanted, ceiling); advice > capped[result].advice {
			capped[result] = finding{advice: advice, evidence: selected}
		}
		if selected&e.read == 0 || result == fired && ceiling >= wanted {
			break
		}
		selected = selected.above(ceiling)
		if selected&e.read == 0 && m.view != e.facts.allEvidence && e.run(e.facts.allEvidence) != result {
			break // the rule tests for the absence of a listing that this view hides
		}
	}
	return capped
}

// dutiesOfWeakerEvidence returns the duties that the rule would impose with fewer reports, and that advice does not
// cover.
func (e *evaluation) dutiesOfWeakerEvidence(view selection, result outcome, advice risk.Advice) (duties duty.Set) {
	if advice <= risk.StepUp || advice == risk.Deny || e.read == 0 || e.run(0) == result {
		return 0
	}
	if advice == risk.Limit { // it makes no difference whose listing it is
		return duty.Verify
	}
	if limited := view & limitedEvidence; limited&e.read != 0 && e.run(limited) == result {
		duties |= duty.Limit
	}
	ofPayee := view.above(risk.Limit) & payeeEvidence
	if e.facts.Protocol >= duty.CallerProtocol {
		ofPayee &= acquiredEvidence
	}
	others := view.above(risk.Observe) &^ ofPayee
	isAboutPayee := others&e.read == 0 || e.run(ofPayee) == result && e.run(others) != result
	if duty.KeepsVerification(advice, isAboutPayee) {
		duties |= duty.Verify
	}
	return duties
}

// restsOnPayee reports whether the payee's listings are sufficient or necessary for an outcome. Only those count whose
// cap permits a hold.
func (e *evaluation) restsOnPayee(result outcome) bool {
	strong := e.facts.allEvidence.above(risk.DelaySettlement)
	if strong&payeeEvidence&e.read == 0 || e.run(0) == result {
		return false
	}
	return e.run(strong&payeeEvidence) == result || e.run(strong&^payeeEvidence) != result
}

func (e *evaluation) effect(result outcome, advice risk.Advice) Effect {
	effect, evidence := Effect{Rule: e.rule.Rule, Advice: advice, HasFailed: result == failed}, e.findings[result].evidence
	if advice == risk.Limit && result == fired && e.rule.amount != nil {
		e.show(evidence)
		effect.Limit = e.rule.amount.compute(e.program.table, e.facts, e.spellings == nil)
	}
	if evidence&e.read&secretEvidence != 0 && e.run(evidence&^secretEvidence) != result {
		effect.SecretCode = e.facts.secretCode()
	}
	return effect
}

// run evaluates the rule as if only the selected evidence existed.
func (e *evaluation) run(selected selection) outcome {
	if e.rule.needsListingOf != 0 && selected&e.facts.evidenceAbout(e.rule.needsListingOf) == 0 {
		return unmatched
	}
	e.show(selected)
	result := outcomeOf(e.rule.firesWithoutIndex(e.program.table, e.facts, e.spellings))
	if result != unmatched && e.rule.borrowsList(e.program.table, e.facts, e.spellings) {
		return unmatched
	}
	return result
}

// show is [Facts.show], unless the rule could not see a difference.
func (e *evaluation) show(selected selection) {
	if (selected^e.facts.shownEvidence)&(e.read|accusedVictims) != 0 {
		e.facts.show(selected)
	}
}

// UnknownWordsEffect returns the rule that an unknown word may have kept from matching, with the on_error advice.
// That advice is capped if the rule could only have matched because of a listing. The result is the zero value if
// there is no such rule.
func (p *Program) UnknownWordsEffect(f *Facts, d *Decision) (effect Effect) {
	if len(d.Unknown) == 0 || p.set == nil {
		return Effect{}
	}
	defer f.show(f.allEvidence)
	// A rule that was capped might have given its full advice with another word.
	isSettled := func(r *compiledRule, spellings *paymentSpellings) bool {
		i := slices.Index(d.Fired, r.Rule)
		if i < 0 || f.allEvidence == 0 || d.Given[i] == r.Advice {
			return d.hasMatched(r, spellings)
		}
		return outcomeOf(r.firesWithoutIndex(p.table, f, spellings)) != unmatched
	}
	findRule := func(selected selection) *Rule {
		f.show(selected)
		return p.findRuleAffectedByUnknownWords(f, d, isSettled)
	}
	var buffer [4]selection
	for _, view := range f.appendViews(buffer[:0]) {
		for selected := view; ; selected = selected.above(selected.lowestCap()) {
			advice := min(p.OnError(f.Payment.Phase), selected.lowestCap())
			if rule := findRule(selected); rule != nil && advice > effect.Advice {
				effect = Effect{Rule: rule, Advice: advice, HasFailed: true}
				if selected&secretEvidence != 0 && findRule(selected&^secretEvidence) == nil {
					effect.SecretCode = f.secretCode()
				}
			}
			if selected == 0 {
				break
			}
		}
	}
	return effect
}
