package risk

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func (network *testNetwork) stagedRules() StagedRules {
	network.t.Helper()
	r, err := LoadStagedRules(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	return r
}

// stageCommand returns a command that moves a rule set to a stage of its rollout. In the shadow
// stage, nodes evaluate the set but ignore its result. stopLimit is the share of all payments that
// the set may stop in addition to the previous set, in parts per million.
func (network *testNetwork) stageCommand(keyCount int, version uint32, stage RulesStage, stopLimit uint32, institutions ...string) *Command {
	return network.command(hub, keyCount, &SetRulesStage{Version: version, Stage: stage, StopLimitPPM: stopLimit, Institutions: institutions})
}

func TestRuleSetMovesThroughItsStages(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	network.mustAccept(network.stageCommand(1, 2, RulesInShadow, 0), nil)
	if r := network.stagedRules(); network.activeRules() != 1 || r.Version != 2 || r.Stage != RulesInShadow || r.IsInForceAt("Bank") {
		t.Errorf("in shadow: %+v, and %d is in force", r, network.activeRules())
	}
	res := network.mustRefuse(network.stageCommand(1, 2, RulesAtSomeInstitutions, DefaultStopLimit, "Bank"), nil, NeedsCosigner)
	if !strings.Contains(res.Refusal.Text, "add --draft FILE") {
		t.Errorf("the error does not suggest the command to run: %v", res.Refusal)
	}
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, 20_000, "Bank", "Wallet"), nil)
	if r := network.stagedRules(); network.activeRules() != 1 || r.StopLimitPPM != 20_000 || r.ActiveStopLimit != DefaultStopLimit || r.Since != network.now || !r.IsInForceAt("Bank") || r.IsInForceAt("Other") {
		t.Errorf("at some institutions: %+v, and %d is in force", r, network.activeRules())
	}
	network.mustRefuse(network.stageCommand(1, 2, RulesEverywhere, DefaultStopLimit), nil, NeedsCosigner)
	network.mustAccept(network.stageCommand(2, 2, RulesEverywhere, 30_000), nil)
	if r := network.stagedRules(); network.activeRules() != 2 || r.ActiveStopLimit != 30_000 || r.Version != 0 || r.IsInForceAt("Bank") {
		t.Errorf("everywhere: %+v, and %d is in force", r, network.activeRules())
	}
	if f, err := LoadRulesActivation(network.state); err != nil || f.Since != network.now {
		t.Errorf("got Since %d, %v; want %d", f.Since, err, network.now)
	}
	network.mustRefuse(network.stageCommand(2, 2, RulesInShadow, 0), nil, BadField)
}

func TestOneKeyCanCancelRollout(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, DefaultStopLimit, "Bank"), nil)
	network.mustAccept(network.stageCommand(1, 2, RulesInShadow, 0), nil)
	if r := network.stagedRules(); r.IsInForceAt("Bank") {
		t.Error("the set is in force, although it was moved back to the shadow stage")
	}
	network.mustRefuse(network.stageCommand(1, 2, RulesInShadow, 0), nil, NothingToDo)
	network.mustRefuse(network.stageCommand(1, 1, RulesNotStaged, 0), nil, BadField)
	network.mustAccept(network.stageCommand(1, 2, RulesNotStaged, 0), nil)
	network.mustRefuse(network.stageCommand(1, 2, RulesNotStaged, 0), nil, NothingToDo)
	if r := network.stagedRules(); r.Version != 0 || r.Stage != RulesNotStaged {
		t.Errorf("after the end of the stage: %+v", r)
	}
}

// A rollout compares the staged rule set with the active set. Activating another set makes the
// comparison meaningless, so the rollout ends.
func TestRolloutEndsWhenActiveSetChanges(t *testing.T) {
	for name, command := range map[string]Params{
		"activation of another set":     &ActivateRules{Version: 3},
		"rollback of the active set":    &RollbackRules{From: 4},
		"restoration of an earlier set": &RestoreRules{From: 4, To: 1},
	} {
		network := newNetworkWithRules(t, 8)
		publishRules(network, []byte("three"))
		publishRules(network, []byte("four"))
		network.mustAccept(network.stageCommand(2, 4, RulesEverywhere, 50_000), nil)
		network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, DefaultStopLimit, "Bank"), nil)
		network.mustAccept(network.command(hub, 2, command), nil)
		if r := network.stagedRules(); r.Version != 0 || len(r.Institutions) > 0 || r.ActiveStopLimit != DefaultStopLimit {
			t.Errorf("after the %s the record is %+v", name, r)
		}
	}
}

func TestStopLimitOfTheActiveSetCanChange(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	before, err := LoadRulesActivation(network.state)
	if err != nil {
		t.Fatal(err)
	}
	network.mustAccept(network.stageCommand(1, 2, RulesInShadow, 0), nil)
	network.mustRefuse(network.stageCommand(1, 1, RulesEverywhere, DefaultStopLimit), nil, NothingToDo)
	network.mustRefuse(network.stageCommand(1, 1, RulesEverywhere, DefaultStopLimit+1), nil, NeedsCosigner)
	network.mustAccept(network.stageCommand(2, 1, RulesEverywhere, 500_000), nil)
	after, err := LoadRulesActivation(network.state)
	if r := network.stagedRules(); err != nil || r.ActiveStopLimit != 500_000 || r.Version != 2 || after.Since != before.Since || network.activeRules() != 1 {
		t.Errorf("got record %+v and activation time %d, want the earlier time %d (error: %v)", r, after.Since, before.Since, err)
	}
	network.mustAccept(network.stageCommand(1, 1, RulesEverywhere, 1), nil)
}

// Changing only the stop limit keeps the stage's start time. Changing the institutions resets it.
func TestStageRestartsWhenInstitutionsChange(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, DefaultStopLimit, "Bank"), nil)
	since := network.stagedRules().Since
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, 20_000, "Bank"), nil)
	if r := network.stagedRules(); r.Since != since || r.StopLimitPPM != 20_000 {
		t.Errorf("after a change of the stop limit: %+v; want the start %d", r, since)
	}
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, 20_000, "Bank", "Wallet"), nil)
	if r := network.stagedRules(); r.Since != network.now {
		t.Errorf("the stage with another institution: %+v", r)
	}
}

func TestInvalidStageIsRefused(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	for name, c := range map[string]struct {
		params SetRulesStage
		want   Refusal
	}{
		"an unknown rule set":     {SetRulesStage{Version: 9, Stage: RulesInShadow}, NotFound},
		"an unknown stage":        {SetRulesStage{Version: 2, Stage: rulesStageCount}, BadField},
		"no stop limit":           {SetRulesStage{Version: 2, Stage: RulesEverywhere}, BadField},
		"a stop limit above 100%": {SetRulesStage{Version: 2, Stage: RulesEverywhere, StopLimitPPM: maxStopLimit + 1}, BadField},
		"a stop limit in shadow":  {SetRulesStage{Version: 2, Stage: RulesInShadow, StopLimitPPM: 1}, BadField},
		"institutions in shadow":  {SetRulesStage{Version: 2, Stage: RulesInShadow, Institutions: []string{"Bank"}}, BadField},
		"the stage for some institutions without institutions": {SetRulesStage{Version: 2, Stage: RulesAtSomeInstitutions, StopLimitPPM: 1}, BadField},
		"an institution twice":                                 {SetRulesStage{Version: 2, Stage: RulesAtSomeInstitutions, StopLimitPPM: 1, Institutions: []string{"Bank", "Bank"}}, BadField},
		"institutions out of order":                            {SetRulesStage{Version: 2, Stage: RulesAtSomeInstitutions, StopLimitPPM: 1, Institutions: []string{"Wallet", "Bank"}}, BadField},
		"an institution without a name":                        {SetRulesStage{Version: 2, Stage: RulesAtSomeInstitutions, StopLimitPPM: 1, Institutions: []string{""}}, BadField},
	} {
		t.Run(name, func(t *testing.T) { network.mustRefuse(network.command(hub, 2, &c.params), nil, c.want) })
	}
}

func TestOlderProtocolsRefuseStages(t *testing.T) {
	network := newNetworkWithRules(t, 7)
	network.mustRefuse(network.stageCommand(2, 2, RulesInShadow, 0), nil, Malformed)
	network.mustAccept(network.command(hub, 2, &ActivateRules{Version: 2}), nil)
	if r := network.stagedRules(); r.ActiveStopLimit != DefaultStopLimit || network.state.count(TableStagedRules) != 0 {
		t.Errorf("got record %+v, want none under protocol 7", r)
	}
}

func TestResetTimeCorrectsStageStart(t *testing.T) {
	network := newNetworkWithRules(t, 8)
	realTime := network.now
	network.now += 366 * day
	network.mustAccept(network.stageCommand(2, 2, RulesAtSomeInstitutions, DefaultStopLimit, "Bank"), nil)
	network.now = realTime
	network.mustAccept(network.command(hub, 2, &ResetTime{Time: realTime}), nil)
	if r := network.stagedRules(); r.Since != realTime {
		t.Errorf("got Since %d, want %d", r.Since, realTime)
	}
}

// A single hub key can roll out a rule set only if two keys approved the same source text earlier.
// It cannot raise the stop limit above the default.
func TestOneKeyStagesOnlyApprovedRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		network := newNetworkWithRules(t, 8)
		approved, approvedLimits := map[Hash]bool{sha([]byte("one")): true}, map[uint32]bool{DefaultStopLimit: true}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			keyCount := rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "keys")
			version := rapid.Uint32Range(0, 5).Draw(t, "version")
			stopLimit := rapid.SampledFrom([]uint32{0, 1, DefaultStopLimit, DefaultStopLimit + 1, maxStopLimit}).Draw(t, "stop limit")
			var params Params
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0:
				publishRules(network, []byte(rapid.SampledFrom([]string{"one", "two", "three"}).Draw(t, "text")))
				continue
			case 1:
				params = &RestoreRules{From: network.activeRules(), To: version}
			case 2:
				params = &ActivateRules{Version: version}
			default:
				p := &SetRulesStage{Version: version, Stage: RulesStage(rapid.IntRange(0, 3).Draw(t, "stage")), StopLimitPPM: stopLimit}
				if p.Stage == RulesAtSomeInstitutions {
					p.Institutions = []string{"Bank"}
				}
				params = p
			}
			before := network.activeRulesAt("Bank")
			res := network.signAndApply(network.command(hub, keyCount, params), nil)
			after := network.activeRulesAt("Bank")
			if keyCount == 2 && res.Refusal == nil {
				approved[after], approvedLimits[stopLimit] = true, true
			}
			r := network.stagedRules()
			if r.Stage == RulesAtSomeInstitutions && !approvedLimits[r.StopLimitPPM] && r.StopLimitPPM > DefaultStopLimit || !approvedLimits[r.ActiveStopLimit] && r.ActiveStopLimit > DefaultStopLimit {
				t.Fatalf("one key has set the stop limits %+v; two keys had set %v", r, slices.Collect(maps.Keys(approvedLimits)))
			}
			if !approved[after] {
				t.Fatalf("one key has replaced the text %s by %s, which two keys had never approved", before, after)
			}
		}
	})
}

// activeRulesAt returns the text hash of the rule set that an institution runs.
func (network *testNetwork) activeRulesAt(institution string) Hash {
	version := network.activeRules()
	if r := network.stagedRules(); r.IsInForceAt(institution) {
		version = r.Version
	}
	set, err := LoadRuleSet(network.state, version)
	if err != nil {
		network.t.Fatal(err)
	}
	return set.Hash
}
