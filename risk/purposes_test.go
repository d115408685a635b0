package risk

import "testing"

// A purpose is a use that an institution may make of the shared data, such as screening payments or
// anti-money laundering (AML). The hub sets the purposes of each institution.

func (network *testNetwork) expectPurposes(reporter ID, want Purpose) {
	network.t.Helper()
	if inst, err := LoadInstitution(network.state, reporter); err != nil || inst.Purposes != want {
		network.t.Errorf("got institution %+v, %v; want purposes %s", inst, err, want)
	}
}

func TestSetPurposesByStage(t *testing.T) {
	refusals := map[Stage]Refusal{StageApplied: BadField, StageVetted: BadField, StageSandbox: BadField, StageShadow: BadField, StageSuspended: Ended, StageExited: Ended}
	for _, stage := range allStages {
		t.Run(stage.String(), func(t *testing.T) {
			network := newNetworkAtProtocol8(t)
			member := network.admitAtStage(stage)
			change := network.command(hub, 2, &SetPurposes{Reporter: member.id, From: PurposeScreening, To: PurposeAML})
			if refusal, isRefused := refusals[stage]; isRefused {
				network.mustRefuse(change, nil, refusal)
				return
			}
			network.mustAccept(change, nil)
			network.expectPurposes(member.id, PurposeAML)
		})
	}
}

func TestInvalidSetPurposesIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change SetPurposes
		want   Refusal
	}{
		"no purpose remains":  {SetPurposes{Reporter: acquirer.id, From: AllPurposes}, BadField},
		"unknown purpose":     {SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: purposesEnd | PurposeAML}, BadField},
		"nothing changes":     {SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: AllPurposes}, NothingToDo},
		"changed meanwhile":   {SetPurposes{Reporter: acquirer.id, From: PurposeScreening, To: PurposeAML}, BadField},
		"comment of 2 lines":  {SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: PurposeAML, Comment: "a\nb"}, BadField},
		"the hub":             {SetPurposes{Reporter: hub.id, From: AllPurposes, To: PurposeAML}, NotPermitted},
		"unknown institution": {SetPurposes{Reporter: nobody.id, From: AllPurposes, To: PurposeAML}, NotFound},
	} {
		t.Run(name, func(t *testing.T) {
			network := newNetworkAtProtocol8(t)
			network.mustRefuse(network.command(hub, 2, &c.change), nil, c.want)
			network.expectPurposes(acquirer.id, AllPurposes)
		})
	}
}

func TestPurposesSurviveSuspension(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	network.mustAccept(network.command(hub, 2, &SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: PurposeAML}), nil)
	network.mustAccept(network.command(hub, 2, &ChangeStage{Reporter: acquirer.id, To: StageSuspended}), nil)
	network.mustAccept(network.command(hub, 2, &ChangeStage{Reporter: acquirer.id, To: StageLive}), nil)
	network.expectPurposes(acquirer.id, PurposeAML)
}

func TestProtocol7RefusesSetPurposes(t *testing.T) {
	network := newNetworkAtProtocol(t, 7)
	network.mustRefuse(network.command(hub, 2, &SetPurposes{Reporter: acquirer.id, From: AllPurposes, To: PurposeAML}), nil, Malformed)
}
