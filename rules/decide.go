package rules

import (
	"math/bits"

	"github.com/risknet/risknet/risk"
)

// Decision is the result of evaluating the rules for one payment. Passing it to [Program.Decide]
// again overwrites its slices.
type Decision struct {
	Advice  risk.Advice        // strictest advice of Fired and Failed; Allow if there is none
	Fired   []*Rule            // rules that fired, in rule set order
	Given   []risk.Advice      // the advice given by each fired rule, after capping; see [Program.Decide]
	Grounds []Grounds          // why each of those rules fired
	Limits  []risk.AmountLimit // the amount of each of those rules
	Shadow  []*Rule            // shadow rules that fired or failed
	Failed  []*Rule            // rules that failed to evaluate; their advice is at most [Program.OnError]
	Effects []Effect           // the advice of the rules in Fired and Failed

	// Unknown holds values of fields such as the channel that are neither documented nor used in a
	// rule. See [Program.UnknownWordsEffect].
	Unknown []UnknownWord

	cachedWords   risk.ValidPaymentCache // the last words that were standard for cachedProgram
	cachedProgram *Program
	cachedRules   bitset // rules of cachedIndex that can match those words
	cachedIndex   *index
	unlisted      *Facts  // scratch space for ownAdviceLimit
	matches       []match // scratch space for decideOnEvidence
}

// Effect is one piece of advice from a rule. A rule can have several, such as hold_funds and step_up if it depends on
// a payer's listing.
type Effect struct {
	Rule       *Rule
	Advice     risk.Advice
	Limit      risk.AmountLimit
	HasFailed  bool   // Advice is the on_error advice, after capping
	SecretCode uint16 // the risk code of a secret listing without which the rule would not give Advice, or zero
}

// usesStandardWords is a cached [Program.hasStandardWords]. Words are the values of fields such as
// the channel and the currency. Consecutive payments often have the same words, so it remembers the
// last standard ones.
func (d *Decision) usesStandardWords(p *Program, pay *risk.Payment) bool {
	if d.cachedProgram == p && d.cachedWords.Matches(pay) {
		return true
	}
	d.cachedIndex = nil
	isStandard := p.hasStandardWords(pay)
	if isStandard {
		d.cachedProgram = p
		d.cachedWords.Set(pay)
	}
	return isStandard
}

// markByWords marks the rules that can match the payment's words. It reuses the previous result if
// the words are unchanged.
func (d *Decision) markByWords(idx *index, f *Facts, isStandard bool, marked *bitset) {
	if isStandard && d.cachedIndex == idx {
		copy(marked[:idx.bitsetLen], d.cachedRules[:idx.bitsetLen])
		return
	}
	copy(marked[:idx.bitsetLen], idx.unindexed[:idx.bitsetLen])
	idx.mark(idx.byWord, f, marked)
	if isStandard {
		d.cachedRules, d.cachedIndex = *marked, idx
	}
}

// Decide evaluates the rules of the payment's phase. The phase defaults to [risk.PhaseIn].
//
// Each listing has a cap, which also applies to a rule that matches only because of that listing. So
// a rule cannot strengthen an unconfirmed report, even by combining it with a confirmed one. See
// [Facts.AddEvidence].
//
// Decide normally allocates nothing. It allocates if a rule runs in cel-go, as it does to read a
// required fact that is missing, or if one of the payment's words is undocumented or spelled
// differently in a rule.
func (p *Program) Decide(f *Facts, d *Decision) {
	d.Advice = risk.Allow
	d.Fired, d.Given, d.Grounds = d.Fired[:0], d.Given[:0], d.Grounds[:0]
	d.Limits, d.Effects = d.Limits[:0], d.Effects[:0]
	d.Shadow, d.Failed, d.Unknown = d.Shadow[:0], d.Failed[:0], d.Unknown[:0]
	phase := phaseOf(f.Payment.Phase)
	idx := &p.index[phase]
	isStandard := d.usesStandardWords(p, &f.Payment)
	var marked bitset
	d.markByWords(idx, f, isStandard, &marked)
	var spellings *paymentSpellings
	if !isStandard {
		spellings, d.Unknown = p.findSpellings(&f.Payment, d.Unknown)
	}
	if f.allEvidence != 0 {
		d.decideOnEvidence(p, f, &marked, spellings)
		return
	}
	listed := f.listed()
	idx.narrowToCandidates(f, listed, &marked)
	if spellings != nil {
		idx.markReaders(spellings.fields, &marked)
	}
	for w, word := range marked[:idx.bitsetLen] {
		for ; word != 0; word &= word - 1 {
			r := idx.rules[w*64+bits.TrailingZeros64(word)]
			fires, err := r.fires(p.table, f, spellings)
			switch {
			case !fires && err == nil:
			case r.Mode == Shadow:
				d.Shadow = append(d.Shadow, r.Rule)
			case err != nil:
				d.addEffect(Effect{Rule: r.Rule, Advice: p.set.OnError[phase], HasFailed: true}, Grounds{})
			default:
				d.addFired(p, r, f, listed, spellings)
			}
		}
	}
}

func phaseOf(phase risk.Phase) risk.Phase {
	if !phase.Valid() {
		return risk.PhaseIn
	}
	return phase
}

// fires evaluates a rule that the index has not excluded.
func (r *compiledRule) fires(t *factCatalog, f *Facts, spellings *paymentSpellings) (bool, error) {
	if spellings != nil && r.wordFieldsRead&spellings.fields != 0 {
		return r.firesWithVariants(t, f, spellings.variants(r))
	}
	return r.run(r.remainingGuards, t, f)
}

// firesWithoutIndex is like fires, but also tests the conditions that the index normally does.
func (r *compiledRule) firesWithoutIndex(t *factCatalog, f *Facts, spellings *paymentSpellings) (bool, error) {
	if spellings != nil {
		return r.firesWithVariants(t, f, spellings.variants(r))
	}
	return r.run(r.allGuards, t, f)
}

func (r *compiledRule) run(guards []guard, t *factCatalog, f *Facts) (bool, error) {
	for i := range guards {
		if !guards[i].test(f) {
			return false, nil
		}
	}
	if r.celProgram == nil {
		return true, nil
	}
	if r.arithmetic != nil {
		f.needsCEL = false
		if fires := r.arithmetic(f); !f.needsCEL {
			return fires, nil
		}
	}
	value, _, err := r.celProgram.Eval(activation{t, f})
	if err != nil {
		return false, err
	}
	return value.Value() == true, nil
}

// addFired records a rule that fired on facts without evidence.
func (d *Decision) addFired(p *Program, r *compiledRule, f *Facts, listed subjects, spellings *paymentSpellings) {
	effect := Effect{Rule: r.Rule, Advice: r.Advice}
	if listed != 0 {
		effect.Advice = d.adviceFromSummaries(p, r, f, listed, spellings)
	}
	if effect.Advice == risk.Limit {
		effect.Limit = r.amount.compute(p.table, f, spellings == nil)
	}
	d.addEffect(effect, r.grounds(listed))
}

// addEffect records a rule that fired or failed, with its strictest effect.
func (d *Decision) addEffect(e Effect, grounds Grounds) {
	d.Effects, d.Advice = append(d.Effects, e), max(d.Advice, e.Advice)
	if e.HasFailed {
		d.Failed = append(d.Failed, e.Rule)
		return
	}
	d.Fired, d.Given = append(d.Fired, e.Rule), append(d.Given, e.Advice)
	d.Grounds, d.Limits = append(d.Grounds, grounds), append(d.Limits, e.Limit)
}
