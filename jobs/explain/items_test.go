package explain_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

func TestVictimReportIsExplained(t *testing.T) {
	explainer, err := explain.New(t.Context(), &testNetwork{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for part, wantVictimNote := range map[risk.CaseRole]bool{risk.CaseRoleVictim: true, risk.CaseRoleSuspect: false} {
		content := risk.ListingBody{Epoch: 1, Part: part, Action: risk.StepUp, Purposes: risk.AllPurposes}
		data, err := content.Encode()
		if err != nil {
			t.Fatal(err)
		}
		item := risk.Item{Op: risk.ItemPublish, Kind: risk.KindCard, Code: 1004, Level: 2, List: risk.ListBlack, Origin: risk.Origin{Kind: risk.OriginOwn}, Expiry: 1}
		effect, err := explainer.Command(t.Context(), &risk.Command{Params: &risk.Listings{}, Items: []risk.Item{item}}, []risk.Body{risk.NewBody(data)})
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(explain.Strings(effect.Does), "\n")
		if !strings.Contains(text, "code 1004") || strings.Contains(text, "the subject is a victim, who is warned but never denied") != wantVictimNote {
			t.Errorf("report about a %s: got unexpected text %s", part, text)
		}
		requireChinese(t, effect.Does...)
	}
}
