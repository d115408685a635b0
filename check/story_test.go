package check

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/rules"
)

func storyWithPayer(name string) []byte {
	return fmt.Appendf(nil, "- {name: s, phase: in, subjects: {payer.account: %q}, earlier: [{ago: 5h, times: 100}], want: {advice: allow}}\n", name)
}

func TestRuleTestsEndWithTheirContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stories := 0
	count := func(ctx context.Context, p *rules.Program, s *rules.Story, facts *rules.Facts) {
		stories++
		cancel()
		CountStory(ctx, p, s, facts)
	}
	program := ownProgram(t, 1, "payer.count_24h > 500, advice: deny")
	_, err := rules.RunTests(ctx, program, append(storyWithPayer("anna"), storyWithPayer("bob")...), count)
	if !errors.Is(err, context.Canceled) || stories != 1 {
		t.Errorf("got %v after %d stories", err, stories)
	}
}

func TestStoryCannotMultiplyALongValue(t *testing.T) {
	program := ownProgram(t, 1, "payer.count_24h > 0, advice: deny")
	longest := 0
	count := func(ctx context.Context, p *rules.Program, s *rules.Story, facts *rules.Facts) {
		for _, name := range s.Earlier[99].Subjects {
			longest = max(longest, len(name))
		}
		CountStory(ctx, p, s, facts)
	}
	results, err := rules.RunTests(t.Context(), program, storyWithPayer(strings.Repeat("*", 255)), count)
	if err != nil || results[0].Diff != "" || longest != 257 {
		t.Errorf("got %v, %v and a name of %d bytes", results, err, longest)
	}
	if _, err := rules.RunTests(t.Context(), program, storyWithPayer(strings.Repeat("a", 256)), count); err == nil {
		t.Error("a name of 256 bytes was accepted")
	}
}

func TestFailedStoryPrintsItsCounters(t *testing.T) {
	const story = `[{name: a, phase: in, payment: {amount: 1, currency: CNY}, subjects: {payer.account: anna},
  earlier: [{ago: 1h, times: 2, payment: {amount: 700}}, {ago: 24h}], want: {advice: allow}}]`
	results, err := rules.RunTests(t.Context(), ownProgram(t, 1, "payer.amount_24h > 500, advice: deny"), []byte(story), CountStory)
	if err != nil || !strings.Contains(results[0].Diff, "payer.amount_24h = 1400") {
		t.Errorf("got %+v, %v", results, err)
	}
}
