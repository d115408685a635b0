package hold

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestPartnerIsFoundByItsNamesAndCodes(t *testing.T) {
	directory := &risk.InstitutionCodes{List: []risk.InstitutionCodeEntry{
		{Names: []risk.InstitutionName{{Name: "48021000"}, {Name: "JIALIAN"}, {Name: "嘉联支付"}}},
		{Names: []risk.InstitutionName{{Name: "48022000"}, {Name: "MEMBER-2"}, {Name: "银联商务"}}},
		{Names: []risk.InstitutionName{{Name: "48023000"}, {Name: "ELSEWHERE"}}},
	}}
	names := &partnerNames{institutions: []string{"Jialian", "member-2", "member-20", "网银在线"}, directory: func() *risk.InstitutionCodes { return directory }}
	for text, want := range map[string]string{
		"Jialian": "Jialian", " JIALIAN ": "Jialian", "嘉联": "Jialian", "48021000": "Jialian", "４８０２１０００": "Jialian",
		"member-2": "member-2", "银联商务": "member-2", "网银": "网银在线",
		"elsewhere": "", "48023000": "", "联x": "", "嘉": "",
	} {
		if got, err := names.find(text); got != want || err != nil {
			t.Errorf("%q: got %q (%v), want %q", text, got, err, want)
		}
	}
	if _, err := names.find("member"); err == nil || !strings.Contains(err.Error(), `"member" matches 2 institutions`) {
		t.Errorf("got %v, want an error for an ambiguous name", err)
	}
}
