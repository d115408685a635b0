package serving

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// SISMEMBER always has the purpose transaction_screening. If that purpose is not permitted, the
// reply must be an error, because the reply 0 (not listed) would let the payment pass.
func TestRedisLookupsRequireTheScreeningPurpose(t *testing.T) {
	f := newFixture(t)
	redis := f.redis()
	for _, purposes := range []risk.Purpose{risk.AllPurposes, risk.PurposeAML, risk.PurposeScreening} {
		f.config.Stage.Set(&risk.Institution{Stage: risk.StageLive, Purposes: purposes})
		lookups := []memberLookup{{kind: risk.KindPhone, value: []byte("13800138000")}, {kind: risk.KindPhone, value: []byte("13900139000")}}
		redis.lookupMembers(nodeCaller, lookups)
		for _, lookup := range lookups {
			isRefused := lookup.err != nil && strings.HasSuffix(lookup.err.Error(), "risknet institution purposes --add transaction_screening")
			if isRefused != (purposes == risk.PurposeAML) || !isRefused && lookup.err != nil {
				t.Errorf("permitted purposes %s: got error %v, want a refusal only without screening", purposes, lookup.err)
			}
		}
	}
}

// A node that starts during a suspension must not give back the purposes that the hub has removed.
func TestSuspendedInstitutionKeepsItsPurposes(t *testing.T) {
	var usage AnswerUsage
	usage.Set(&risk.Institution{Stage: risk.StageSuspended, Purposes: risk.PurposeScreening})
	if usage.validatePurpose(risk.PurposeAML) == nil || usage.validatePurpose(risk.PurposeScreening) != nil {
		t.Error("want only transaction_screening to be permitted")
	}
}
