package risk

import "testing"

func TestWhoMayPublishASealingKeyBeforeGoingLive(t *testing.T) {
	for name, c := range map[string]struct {
		protocol uint32
		role     InstitutionRole
		want     Refusal
	}{
		"a member under protocol 10":   {10, RoleMember, NotPermitted},
		"a member under protocol 11":   {11, RoleMember, Accepted},
		"an auditor under protocol 11": {11, RoleAuditor, NotPermitted},
	} {
		t.Run(name, func(t *testing.T) {
			network := newTestNetwork(t)
			network.raiseProtocol(c.protocol)
			application := network.newApplication("new")
			application.Params.(*RecordApplication).Role = c.role
			network.mustAccept(application, nil)
			applicant := actor{id: idNamed("new"), keys: actorNamed("spare", "1").keys}
			newKey := func(n byte) *Command {
				return network.command(applicant, 1, &SetSealingKey{Algorithm: HPKE1, Public: []byte{n, 31: 0}})
			}
			for _, next := range []Stage{StageVetted, StageSandbox, StageShadow, StageSigned, StageLive} {
				if got := refusalKindOf(network.signAndApply(newKey(byte(next)), nil)); got != c.want {
					t.Errorf("before stage %s: got %s, want %s", next, got, c.want)
				}
				network.mustAccept(network.command(hub, 2, newStageChange(next)), nil)
			}
			network.mustAccept(newKey(99), nil)
		})
	}
}
