package serving

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// addInstitutionCode adds an institution to the directory of institution codes. The first name is its code.
func (f *fixture) addInstitutionCode(version uint32, kinds risk.KindSet, names ...string) {
	f.t.Helper()
	institution := risk.InstitutionCodeEntry{Kinds: kinds}
	for _, name := range names {
		institution.Names = append(institution.Names, risk.InstitutionName{Name: name})
	}
	f.Apply(f.Hub, &risk.SetInstitutionCodes{Change: risk.InstitutionCodes{Version: version, List: []risk.InstitutionCodeEntry{institution}}}, nil, nil)
}

// A merchant must be found under every name of its acquirer (its bank), over both gRPC and Redis.
// It does not matter whether it was blacklisted before or after the names were added.
func TestMerchantIsFoundUnderEachAcquirerName(t *testing.T) {
	f := newFixture(t)
	f.addListing(f.Members[0], 2, risk.KindMerchant, "嘉联/1")
	before := f.keys.Current().ScopesVersion
	f.addInstitutionCode(1, 1<<risk.KindMerchant, "48021000", "嘉联", "JIALIAN")
	f.addListing(f.Members[0], 2, risk.KindMerchant, "jialian/2")
	// A new name changes the tokens that clients must compute. ScopesVersion grows with each such change.
	if after := f.keys.Current().ScopesVersion; after <= before {
		t.Errorf("after adding a name: ScopesVersion went from %d to %d; want an increase", before, after)
	}
	for value, listed := range map[string]bool{"嘉联/1": true, "jialian/1": true, "48021000/1": true, "嘉联/2": true, "48021000/2": true, "jialian/3": false, "other/1": false} {
		answer := f.checkSubject(otherCaller, &apiv1.Subject{Kind: "merchant", Role: "payee", Value: value})
		if answer.Listed != listed {
			t.Errorf("%s: got listed = %t, want the opposite", value, answer.Listed)
		}
		hasNote := len(answer.Reasons) > 0 && answer.Reasons[0].Rule == risk.ReasonInput && strings.Contains(answer.Reasons[0].Text, `no institution has the code "OTHER"`)
		if hasNote != (value == "other/1") || hasNote && answer.Advice != "allow" {
			t.Errorf("%s: advice %s with reasons %v", value, answer.Advice, answer.Reasons)
		}
		if isMember, err := f.redis().isListed(&checkScratch{}, risk.KindMerchant, []byte(value)); err != nil || isMember != listed {
			t.Errorf("SISMEMBER risk:merchant %s: %t, %v", value, isMember, err)
		}
	}
	keyring, err := f.keys.Keyring(f.Store, true)
	if err != nil || len(keyring.InstitutionCodes.GetInstitutions()) != 1 || keyring.InstitutionCodes.Version != 1 {
		t.Errorf("got institution codes %v, %v; want one institution at version 1", keyring.GetInstitutionCodes(), err)
	}
}
