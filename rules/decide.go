package rules

import (
	"math/bits"

	"github.com/risknet/risknet/risk"
)

// Decision is the result of the rules for one payment. The next Decide with it overwrites its
// lists.
type Decision struct {
	Advice  risk.Advice   // strictest advice of Fired and Failed; Allow if there is none
	Fired   []*Rule       // rules that hold, in the order of the set
	Given   []risk.Advice // what each of them advises here; see [Program.Decide]
	Grounds []Grounds     // why each of them holds
	Shadow  []*Rule       // shadow rules that hold or failed
	Failed  []*Rule       // rules that failed; each advises OnError of the phase

	Unknown []UnknownWord // neither documented nor in a rule; see [Program.RuleAffectedByUnknownWords]

	plain   risk.ValidPaymentCache // the last words that no rule of plainOf spells differently
	plainOf *Program
	left    bitset // rules that these words do not exclude, in index leftIn
	leftIn  *index
}

// isPlain returns the result of [Program.hasStandardWords]. It remembers the last words for which
// that was true, because the next payment often has the same words.
func (d *Decision) isPlain(p *Program, pay *risk.Payment) bool {
	if d.plainOf == p && d.plain.Matches(pay) {
		return true
	}
	d.leftIn = nil
	plain := p.hasStandardWords(pay)
	if plain {
		d.plainOf = p
		d.plain.Set(pay)
	}
	return plain
}

// spoken marks the rules that the words of a payment do not exclude. If the words are the same as
// before, it copies the last result.
func (d *Decision) spoken(x *index, f *Facts, plain bool, marked *bitset) {
	if plain && d.leftIn == x {
		copy(marked[:x.words], d.left[:x.words])
		return
	}
	copy(marked[:x.words], x.open[:x.words])
	x.mark(x.spoken, f, marked)
	if plain {
		d.left, d.leftIn = *marked, x
	}
}

// Decide evaluates the rules of the payment's phase. A payment without a phase is treated as one in
// phase in.
//
// The policy limits how strict the advice may be that is based on a listing. A rule that reads
// listings does not exceed this limit. If it has several conditions about listings, the lowest of
// their limits counts. So a report that nobody has confirmed has no stronger effect because of a
// rule, even if the rule also reads a confirmed one.
//
// Decide allocates nothing, unless a rule runs in cel-go or the payment has a word that is not
// documented or that a rule spells differently.
func (p *Program) Decide(f *Facts, d *Decision) {
	d.Advice = risk.Allow
	d.Fired, d.Given, d.Grounds = d.Fired[:0], d.Given[:0], d.Grounds[:0]
	d.Shadow, d.Failed, d.Unknown = d.Shadow[:0], d.Failed[:0], d.Unknown[:0]
	phase := phaseOf(f.Payment.Phase)
	x := &p.index[phase]
	listed := f.listed()
	plain := d.isPlain(p, &f.Payment)
	var marked bitset
	d.spoken(x, f, plain, &marked)
	x.candidates(f, listed, &marked)
	var spelt *spelling
	if !plain {
		spelt, d.Unknown = p.findSpellings(&f.Payment, d.Unknown)
		x.readers(spelt.fields, &marked)
	}
	for w, word := range marked[:x.words] {
		for ; word != 0; word &= word - 1 {
			r := x.rules[w*64+bits.TrailingZeros64(word)]
			if fires, err := r.fires(p.table, f, spelt); fires || err != nil {
				d.join(r.Rule, err, p.set.OnError[phase], r.most(f, listed), r.grounds(listed))
			}
		}
	}
}

// most returns the strictest advice that the rule may give for this payment, because of the
// listings that it reads. The lowest limit of all its conditions counts. Zero means no limit.
func (r *compiled) most(f *Facts, listed subjects) risk.Advice {
	most := risk.Advice(0)
	for _, asked := range r.listingGroups {
		if bears := f.bears(asked & listed); bears != 0 && (most == 0 || bears < most) {
			most = bears
		}
	}
	return most
}

func phaseOf(phase risk.Phase) risk.Phase {
	if !phase.Valid() {
		return risk.PhaseIn
	}
	return phase
}

// fires evaluates a rule that the index has not excluded.
func (r *compiled) fires(t *table, f *Facts, spelt *spelling) (bool, error) {
	if spelt != nil && r.reads&spelt.fields != 0 {
		return r.firesWithVariants(t, f, spelt.variants(r))
	}
	return r.run(r.guard, t, f)
}

func (r *compiled) run(guards []guard, t *table, f *Facts) (bool, error) {
	for i := range guards {
		if !guards[i].test(f) {
			return false, nil
		}
	}
	if r.rest == nil {
		return true, nil
	}
	value, _, err := r.rest.Eval(activation{t, f})
	if err != nil {
		return false, err
	}
	return value.Value() == true, nil
}

// join adds a rule that holds or failed to the decision.
func (d *Decision) join(r *Rule, err error, onError, most risk.Advice, grounds Grounds) {
	advice := r.Advice
	if most != 0 {
		advice = min(advice, most)
	}
	switch {
	case r.Mode == Shadow:
		d.Shadow = append(d.Shadow, r)
		return
	case err != nil:
		d.Failed = append(d.Failed, r)
		advice = onError
	default:
		d.Fired, d.Given, d.Grounds = append(d.Fired, r), append(d.Given, advice), append(d.Grounds, grounds)
	}
	d.Advice = max(d.Advice, advice)
}
