package risk

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// newNetworkWithRules returns a network in which rule sets 1 and 2 were published, with the texts
// "one" and "two". Set 1 is active.
func newNetworkWithRules(t rapid.TB, protocol uint32) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(protocol)
	publishRules(network, []byte("one"))
	publishRules(network, []byte("two"))
	network.mustAccept(network.command(hub, 2, &ActivateRules{Version: 1}), nil)
	return network
}

func (network *testNetwork) activeRules() uint32 {
	network.t.Helper()
	head, err := LoadRulesHead(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	return head.Active
}

func (network *testNetwork) disabledRules() (ids []string) {
	network.t.Helper()
	activation, err := LoadRulesActivation(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	set, err := LoadRuleSet(network.state, network.activeRules())
	if err != nil {
		network.t.Fatal(err)
	}
	for _, o := range activation.RulesOffAt(set.Hash, network.now) {
		ids = append(ids, o.Rule)
	}
	return ids
}

func TestNewRuleSetNeedsTwoKeys(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	res := network.mustRefuse(network.command(hub, 1, &ActivateRules{Version: 2}), nil, NeedsCosigner)
	if !strings.Contains(res.Refusal.Text, "risknet rules activate 2 --draft FILE") {
		t.Errorf("the error does not suggest the command to run: %v", res.Refusal)
	}
	network.mustAccept(network.command(hub, 2, &ActivateRules{Version: 2}), nil)
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 1}), nil)
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 2}), nil)
}

func TestApprovedRuleTextNeedsOneKey(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	network.mustAccept(network.command(hub, 2, &ActivateRules{Version: 2}), nil)
	publishRules(network, []byte("one"))
	publishRules(network, []byte("three"))
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 3}), nil)
	network.mustRefuse(network.command(hub, 1, &ActivateRules{Version: 4}), nil, NeedsCosigner)
}

func TestNewRuleSetNeedsOneKeyBeforeProtocol5(t *testing.T) {
	network := newNetworkWithRules(t, 4)
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 2}), nil)
	publishRules(network, []byte("three"))
	if raw, err := network.state.Record((&RulesActivation{}).key()); raw != nil || err != nil {
		t.Errorf("got record %x, %v; want none under protocol 4", raw, err)
	}
	network.mustRefuse(network.command(hub, 1, &RestoreRules{From: 2, To: 1}), nil, Malformed)
	network.mustRefuse(network.command(hub, 1, &SwitchRule{Version: 2, Rule: "a", Millis: hour}), nil, Malformed)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 5}), nil)
	network.mustRefuse(network.command(hub, 1, &ActivateRules{Version: 3}), nil, NeedsCosigner)
	network.mustAccept(network.command(hub, 1, &RestoreRules{From: 2, To: 1}), nil)
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 2}), nil)
}

func TestRestoreRulesActivatesAnyEarlierSet(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	publishRules(network, []byte("three"))
	publishRules(network, []byte("four"))
	for v := uint32(2); v <= 3; v++ {
		network.mustAccept(network.command(hub, 2, &ActivateRules{Version: v}), nil)
	}
	restoreCommand := func(from, to uint32) *Command { return network.command(hub, 1, &RestoreRules{From: from, To: to}) }
	network.mustRefuse(restoreCommand(3, 3), nil, NothingToDo)
	network.mustRefuse(restoreCommand(3, 4), nil, BadField)
	network.mustRefuse(restoreCommand(3, 9), nil, NotFound)
	network.mustRefuse(restoreCommand(3, 0), nil, NotFound)
	network.mustAccept(restoreCommand(3, 1), nil)
	network.mustRefuse(restoreCommand(3, 1), nil, NothingToDo)
	activation, err := LoadRulesActivation(network.state)
	// TookBack is the version of the set that was replaced.
	if err != nil || activation.TookBack != 3 || activation.Since != network.now-1 || network.activeRules() != 1 {
		t.Errorf("set %d is in force: %+v, %v", network.activeRules(), activation, err)
	}
	if replaced, err := LoadRuleSet(network.state, 3); err != nil || replaced.State != RulesRolledBack {
		t.Errorf("the replaced set is %+v, %v", replaced, err)
	}
	network.mustRefuse(network.command(hub, 1, &RollbackRules{From: 1}), nil, NotFound) // no set was active before set 1
}

func TestOneKeyDisablesRuleForAtMostOneDay(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	switchCommand := func(keyCount int, millis int64) *Command {
		return network.command(hub, keyCount, &SwitchRule{Version: 1, Rule: "night-large", Millis: millis})
	}
	network.mustRefuse(switchCommand(1, day+1), nil, BadField)
	network.mustRefuse(switchCommand(1, -1), nil, BadField)
	network.mustRefuse(switchCommand(1, 0), nil, NothingToDo)
	network.mustRefuse(network.command(hub, 1, &SwitchRule{Version: 2, Rule: "night-large", Millis: hour}), nil, NothingToDo)
	network.mustRefuse(network.command(hub, 1, &SwitchRule{Version: 1, Rule: "Night large", Millis: hour}), nil, BadField)
	network.mustAccept(switchCommand(1, 2*hour), nil)
	if !slices.Equal(network.disabledRules(), []string{"night-large"}) {
		t.Errorf("got rules off %v, want night-large", network.disabledRules())
	}
	network.now += 2 * hour
	if network.disabledRules() != nil {
		t.Errorf("after the period: got rules off %v, want none", network.disabledRules())
	}
	// One key gets 24 hours from the first switch, and 2 of them have passed.
	network.mustAccept(switchCommand(1, day), nil)
	network.now += 22*hour - 1
	if network.disabledRules() != nil {
		t.Error("one key has turned the rule off for longer than a day")
	}
	res := network.mustRefuse(switchCommand(1, hour), nil, NeedsCosigner)
	if !strings.Contains(res.Refusal.Text, "risknet rules off night-large --draft FILE") {
		t.Errorf("the error does not suggest the command to run: %v", res.Refusal)
	}
	network.mustAccept(switchCommand(2, hour), nil)
	network.mustAccept(switchCommand(2, 0), nil)
	if network.disabledRules() != nil {
		t.Error("the rule is off, although it was turned on")
	}
	network.now += 7 * day
	network.mustAccept(switchCommand(1, hour), nil)
}

func TestDisabledRuleIsTiedToRuleSetText(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	network.mustAccept(network.command(hub, 1, &SwitchRule{Version: 1, Rule: "a", Millis: 5 * hour}), nil)
	network.mustAccept(network.command(hub, 2, &ActivateRules{Version: 2}), nil)
	if network.disabledRules() != nil {
		t.Errorf("in another set: got rules off %v, want none", network.disabledRules())
	}
	publishRules(network, []byte("one"))
	network.mustAccept(network.command(hub, 1, &ActivateRules{Version: 3}), nil)
	if !slices.Equal(network.disabledRules(), []string{"a"}) {
		t.Errorf("same text reactivated: got rules off %v, want a", network.disabledRules())
	}
}

func TestDisabledRulesAreLimited(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	switchCommand := func(i int) *Command {
		return network.command(hub, 1, &SwitchRule{Version: 1, Rule: fmt.Sprintf("r%d", i), Millis: hour})
	}
	for i := range MaxRulesOff {
		network.mustAccept(switchCommand(i), nil)
	}
	network.mustRefuse(switchCommand(MaxRulesOff), nil, TooMany)
	network.mustAccept(switchCommand(0), nil)
	network.now += 7 * day
	network.mustAccept(switchCommand(MaxRulesOff), nil)
}

// A rule is turned off while the network's time is a year ahead. After the time is corrected, the
// rule must be on, both now and a year later.
func TestResetTimeTurnsRulesOn(t *testing.T) {
	network := newNetworkWithRules(t, 5)
	realTime := network.now
	network.now += 366 * day
	network.mustAccept(network.command(hub, 1, &SwitchRule{Version: 1, Rule: "a", Millis: day}), nil)
	wrongTime := network.now
	network.now = realTime
	network.mustAccept(network.command(hub, 2, &ResetTime{Time: realTime}), nil)
	if activation, err := LoadRulesActivation(network.state); err != nil || len(activation.Off) != 0 {
		t.Errorf("after the reset: %+v, %v", activation, err)
	}
	if network.now = wrongTime + 1; network.disabledRules() != nil {
		t.Error("the rule is off again a year later")
	}
}

// A single key can activate only texts that two keys approved earlier, or that were active before
// protocol 5.
func TestOneKeyActivatesOnlyApprovedRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		network := newNetworkWithRules(t, 4)
		approved := map[Hash]bool{sha([]byte("one")): true}
		network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 5}), nil)
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			keyCount := rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "keys")
			version := func(name string) uint32 { return rapid.Uint32Range(0, 6).Draw(t, name) }
			var params Params
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0:
				publishRules(network, []byte(rapid.SampledFrom([]string{"one", "two", "three"}).Draw(t, "text")))
				continue
			case 1:
				params = &ActivateRules{Version: version("activate")}
			case 2:
				params = &RollbackRules{From: network.activeRules()}
			default:
				params = &RestoreRules{From: network.activeRules(), To: version("to")}
			}
			network.signAndApply(network.command(hub, keyCount, params), nil)
			set, err := LoadRuleSet(network.state, network.activeRules())
			if err != nil {
				t.Fatal(err)
			}
			if keyCount == 2 {
				approved[set.Hash] = true
			}
			if !approved[set.Hash] {
				t.Fatalf("one key has activated rule set %d, which two keys had never approved", set.Version)
			}
		}
	})
}
