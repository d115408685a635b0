package rules_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/rules"
)

const (
	ruleWithoutReason = "id: fast\nwhen: card.count_10m >= 3\nadvice: deny\n"
	scoreDeclaration  = "facts:\n  score: {type: 0..1000, default: -1, meaning: {en: Score, zh: 评分}}\n"
	ownSetWithScore   = `name: ours
utc_offset: "+01:00"
on_error: {pre: deny, in: deny, post: observe}
` + scoreDeclaration + `rules:
  # agreed in May
  - id: score
    phase: in
    when: facts.score > 900 && !("vip" in payee.lists)
    advice: deny
    brake: off
    reason: {en: High score., zh: 评分高。}
`
)

func mergeOwn(t *testing.T, set, addition string) (*rules.Merged, []*rules.Rule) {
	t.Helper()
	merged, err := rules.MergeOwn([]byte(set), []byte(addition))
	if err != nil {
		t.Fatal(err)
	}
	program, err := rules.CompileOwn(merged.Source)
	if err != nil {
		t.Fatal(err)
	}
	return merged, program.Rules()
}

func TestMergeOwnFillsInPhasesAndTheOtherLanguage(t *testing.T) {
	for reason, want := range map[string][2]string{
		"Too many.":             {"Too many.", "Too many."},
		"交易过多。":                 {"交易过多。", "交易过多。"},
		"{zh: 过多}":              {"过多", "过多"},
		`{en: "a: b, #c"}`:      {"a: b, #c", "a: b, #c"},
		`"null"`:                {"null", "null"},
		"{en: Too many, zh: 多}": {"Too many", "多"},
	} {
		_, all := mergeOwn(t, "", ruleWithoutReason+"reason: "+reason+"\npublic_reason: "+reason)
		r := all[0]
		if [2]string{r.ReasonEN, r.ReasonZH} != want || [2]string{r.PublicReasonEN, r.PublicReasonZH} != want {
			t.Errorf("reason %s: got %+v, want %q", reason, r, want)
		}
		if !slices.Equal(r.PhaseNames(), []string{"pre", "in"}) || r.Mode != rules.On {
			t.Errorf("reason %s: phases %v, mode %v", reason, r.PhaseNames(), r.Mode)
		}
	}
}

func TestMergeOwnKeepsTheExistingSet(t *testing.T) {
	merged, all := mergeOwn(t, ownSetWithScore, "{id: low, phase: post, when: facts.score > 5, advice: observe, reason: Low., brake: off}")
	if !strings.HasPrefix(string(merged.Source), ownSetWithScore) || !slices.Equal(all[1].PhaseNames(), []string{"post"}) {
		t.Errorf("got:\n%s", merged.Source)
	}
	merged, all = mergeOwn(t, ownSetWithScore, "{id: score, when: facts.score > 5, advice: deny, reason: Low.}")
	if !slices.Equal(merged.Replaced, []string{"score"}) || len(all) != 1 || all[0].When != "facts.score > 5" {
		t.Errorf("replaced %v:\n%s", merged.Replaced, merged.Source)
	}
	if merged, _ = mergeOwn(t, "", ownSetWithScore); string(merged.Source) != ownSetWithScore {
		t.Errorf("a whole first set has changed:\n%s", merged.Source)
	}
}

func TestMergeOwnReportsProblemsAtTheirLines(t *testing.T) {
	for _, test := range []struct{ addition, want string }{
		{ruleWithoutReason, `1:1: rule "fast": reason is missing`},
		{ruleWithoutReason + "reason: ' '", `4:9: rule "fast": reason.en must be text`},
		{ruleWithoutReason + "reason: {de: Zu viele.}", `4:10: rule "fast": unknown field "de"`},
		{"[]", "1:1: the file is empty"},
		{strings.Replace(ownSetWithScore, "0..1000", "0..999", 1), "5:3: facts.score is declared differently"},
	} {
		if _, err := rules.MergeOwn([]byte(ownSetWithScore), []byte(test.addition)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s\ngot %v, want %s", test.addition, err, test.want)
		}
	}
}

// Whatever MergeOwn accepts, a node can compile, and adding it again changes nothing.
func FuzzMergeOwn(f *testing.F) {
	f.Add(ruleWithoutReason + "reason: 过多")
	f.Add("- {id: score, when: facts.score > 5, advice: deny, reason: {en: Low.}}")
	f.Add(ownSetWithScore)
	f.Fuzz(func(t *testing.T, addition string) {
		for _, set := range []string{"", ownSetWithScore} {
			if _, err := rules.MergeOwn([]byte(set), []byte(addition)); err != nil {
				continue
			}
			first, all := mergeOwn(t, set, addition)
			if len(all) == 0 {
				continue
			}
			if second, _ := mergeOwn(t, string(first.Source), addition); !bytes.Equal(first.Source, second.Source) {
				t.Errorf("first:\n%s\nsecond:\n%s", first.Source, second.Source)
			}
		}
	})
}

func TestMergeOwnAddsEveryRuleOfTheBookWithItsFacts(t *testing.T) {
	paths, _ := filepath.Glob("../examples/rules/book/*.yaml")
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.yaml") })
	if len(paths) < 40 {
		t.Fatalf("the book has %d rules", len(paths))
	}
	const rule = "{id: a, phase: in, when: payment.amount > 5, advice: deny, reason: {en: A., zh: 甲。}}"
	const settings = "name: ours\non_error: {pre: deny, in: deny, post: observe}\n"
	for _, path := range paths {
		addition, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		alone, err := rules.CompileOwn(addition)
		if err != nil {
			t.Fatal(err)
		}
		for existingFacts, set := range []string{settings + "rules:\n  - " + rule + "\n", settings + "rules: [" + rule + "]\n" + strings.Replace(scoreDeclaration, "score", "rank", 1)} {
			merged, _ := mergeOwn(t, set, string(addition))
			program, _ := rules.CompileOwn(merged.Source)
			if got, want := len(program.Set().Facts), existingFacts+len(alone.Set().Facts); got != want {
				t.Errorf("%s: got %d facts, want %d:\n%s", path, got, want, merged.Source)
			}
			if again, _ := mergeOwn(t, string(merged.Source), string(addition)); !bytes.Equal(again.Source, merged.Source) {
				t.Errorf("%s: adding it again gives:\n%s", path, again.Source)
			}
		}
	}
}

func TestMergeOwnAddsAFactAndACounterThatReadsIt(t *testing.T) {
	const age = "  age: {type: 0..150, default: -1, meaning: {en: Age, zh: 年龄}}\n"
	const addition = scoreDeclaration + age + `counters:
  young: {by: payer, where: facts.age == 17, window: 1h}
rules:
  - {id: young, when: counters.young.count > 3, advice: deny, reason: Young.}
`
	merged, _ := mergeOwn(t, ownSetWithScore, addition)
	if source := string(merged.Source); !strings.Contains(source, scoreDeclaration+age) || !strings.Contains(source, "# agreed in May") {
		t.Errorf("got:\n%s", source)
	}
}
