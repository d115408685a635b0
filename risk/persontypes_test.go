package risk

import (
	"strings"
	"testing"
)

// newVictimReport returns a report about the victim of a stolen card. The field Part is the
// subject's role in the fraud.
func newVictimReport(network *testNetwork) report {
	r := reportOn(KindCard, 1, network.now)
	r.item.Code, r.body.Part = 1004, CaseRoleVictim
	return r
}

func TestRiskTypesOfPersonsNeedProtocol8(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(7)
	if got := resultOf(network.publishAs(acquirer, newVictimReport(network))); got != "bad_field" {
		t.Errorf("protocol 7: got %s, want bad_field", got)
	}
	setLifetimes := &SetMaxLifetimes{Lives: []MaxLifetime{{Code: 1004, Days: 30}}}
	network.mustRefuse(network.command(hub, 2, setLifetimes), nil, BadField)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 8}), nil)
	if got := resultOf(network.publishAs(acquirer, newVictimReport(network))); got != "created" {
		t.Errorf("protocol 8: got %s, want created", got)
	}
	network.mustAccept(network.command(hub, 2, setLifetimes), nil)
	network.now++
	longLived := newVictimReport(network)
	longLived.body.Token[1], longLived.item.Expiry = 1, network.now+31*day
	if got := resultOf(network.publishAs(acquirer, longLived)); got != "bad_expiry" {
		t.Errorf("expiry beyond the code's maximum lifetime: got %s, want bad_expiry", got)
	}
}

func TestVictimTypeRequiresVictimRole(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	for _, part := range []CaseRole{CaseRoleSuspect, CaseRoleLinked} {
		r := newVictimReport(network)
		r.body.Part, r.body.Token[1] = part, uint8(part)
		if got := resultOf(network.publishAs(acquirer, r)); got != "bad_field" {
			t.Errorf("victim code with role %s: got %s, want bad_field", part, got)
		}
		r.item.Code = 1007
		if got := resultOf(network.publishAs(acquirer, r)); got != "created" {
			t.Errorf("suspect code with role %s: got %s, want created", part, got)
		}
	}
}

func TestVictimTypesMatchTheirNames(t *testing.T) {
	for _, riskType := range PersonRiskTypes() {
		if got, known := RiskTypeOf(riskType.Code); !known || got != riskType {
			t.Errorf("RiskTypeOf(%d) = %v, want the entry of PersonRiskTypes", riskType.Code, got)
		}
		if strings.Contains(riskType.Chinese, "受害人") != IsVictimType(riskType.Code) || strings.Contains(riskType.English, "(victim)") != IsVictimType(riskType.Code) {
			t.Errorf("%d (%s, %s): IsVictimType = %t, which contradicts the names", riskType.Code, riskType.Chinese, riskType.English, IsVictimType(riskType.Code))
		}
	}
}

func TestParseRiskTypeReadsNumbersAndNames(t *testing.T) {
	for _, c := range []struct {
		text      string
		table     CodeTable
		code      uint16
		wantError string // substring of the error; "ambiguous" expects IsAmbiguous instead
	}{
		{"04", 0, 4, "ambiguous"},
		{"04", MerchantTable, 4, ""},
		{"４", PersonTable, 1004, ""},
		{"4.0", PersonTable, 1004, ""},
		{"1004", 0, 1004, ""},
		{"1004", MerchantTable, 1004, ""},
		{"1004", PersonTable, 1004, ""},
		{"99", 0, 99, ""},
		{"99", PersonTable, 1099, ""},
		{"46", 0, 46, ""},
		{"46", PersonTable, 0, "not a risk type code for persons"},
		{"999", 0, 999, ""},
		{"1000", 0, 0, "from 0 to 999"},
		{"1016", 0, 0, "not a risk type code for persons"},
		{"-4", 0, 0, "from 0 to 999"},
		{"失窃卡（受害人信息）", 0, 1004, ""},
		{"失窃卡(受害人)", MerchantTable, 1004, ""},
		{"失窃卡", 0, 1004, ""},
		{"lost or stolen card (Victim)", 0, 1004, ""},
		{"04 失窃卡（受害人信息）", 0, 1004, ""},
		{"04-销赃或协助转移赃款", PersonTable, 4, ""},
		{"04 赌博", 0, 0, "the name of another"},
		{"套现", 0, 2, ""},
		{"套现", PersonTable, 1012, ""},
		{"赌博", PersonTable, 46, ""},
		{"买卖或租借银行（支付）账户", 0, 5, ""},
		{"虚假申请", 0, 1, "ambiguous"},
		{"虚假申请", PersonTable, 0, "write 虚假申请（受害人信息） or 虚假申请（嫌疑人信息）"},
		{"银行卡网络欺诈", 0, 0, "could mean a victim or a suspect"},
		{"伪造、变造票据", 0, 38, ""},
		{"stolen goods", 0, 0, "nor the name of a risk type"},
	} {
		got, err := ParseRiskType(c.text, c.table)
		switch {
		case c.wantError != "" && c.wantError != "ambiguous":
			if err == nil || !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("ParseRiskType(%q, %d) = %v, %v; want the error %q", c.text, c.table, got, err, c.wantError)
			}
		case err != nil || got != ParsedRiskType{Code: c.code, IsAmbiguous: c.wantError == "ambiguous"}:
			t.Errorf("ParseRiskType(%q, %d) = %v, %v; want %d %s", c.text, c.table, got, err, c.code, c.wantError)
		}
	}
}
