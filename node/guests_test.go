package node

import (
	"testing"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

func TestFindingTheCallersStageAllocatesNothing(t *testing.T) {
	live := &guest{reporter: risk.ID{1}}
	live.stage.Store(uint32(risk.StageLive))
	creds := &identity.Credentials{Identity: identity.Identity{Institution: "host"}}
	a := &access{base: &base{creds: creds}, guests: map[string]*guest{"guest": live}}
	var own serving.AnswerUsage
	for _, institution := range []string{"host", "guest", "bank"} {
		caller := identity.Identity{Institution: institution, Role: identity.RoleMember}
		allocations := testing.AllocsPerRun(100, func() {
			if _, err := a.usageOf(caller, &own); err != nil {
				t.Fatal(err)
			}
		})
		if allocations != 0 {
			t.Errorf("%s: got %v allocations, want 0", institution, allocations)
		}
	}
}
