package listfile

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

var blacklistFields = []string{"ip", "email", "merchant", "account", "company", "person", "note", "delisted", "reference"}

// describeRows returns the filled cells of each row, or its error.
func describeRows(file string, o RowOptions, mappings ...string) (rows []string) {
	for _, text := range mappings {
		column, _ := ParseColumn(text)
		o.Columns = append(o.Columns, column)
	}
	reader, err := NewRowReader(strings.NewReader(file), o)
	for err == nil {
		var row Row
		if row, err = reader.Next(); err == nil && row.Fault != "" {
			rows = append(rows, "rejected")
		} else if err == nil {
			rows = append(rows, strings.Join(slices.DeleteFunc(row.Cells, func(cell string) bool { return cell == "" }), " "))
		}
	}
	if !errors.Is(err, io.EOF) {
		rows = append(rows, err.Error())
	}
	return rows
}

func TestBlacklistsOfOthers(t *testing.T) {
	const referrals = "email,flag\na@x.org,block\nb@x.org,Trust\n"
	const stop = "add --column '%s=state' to skip such rows, or --column '%s=-' to list them too"
	for _, c := range []struct{ file, mapping, want string }{
		{referrals, "", `a@x.org|file: line 3 contains "Trust" in column "flag", so it may not belong on a blacklist; ` + strings.ReplaceAll(stop, "%s", "flag")},
		{referrals, "flag=state", "a@x.org"},
		{referrals, "flag=-", "a@x.org|b@x.org"},
		{"ip,操作\n203.0.113.1,放行\n", "", `file: line 2 contains "放行" in column "操作", so it may not belong on a blacklist; ` + strings.ReplaceAll(stop, "%s", "操作")},
		{"ip,名单类型\n203.0.113.1,白名单\n203.0.113.2,黑名单\n", "", "203.0.113.2"},
		{`{"ip":"203.0.113.1","rule":"allow"}`, "", `file: line 1 contains "allow" in column "rule", so it may not belong on a blacklist; ` + strings.ReplaceAll(stop, "%s", "rule")},
		{`{"ip":"203.0.113.1","rule":"allow"}`, "rule=-", "203.0.113.1"},
		{"ip,allowed\n203.0.113.1,false\n203.0.113.2,true\n", "", "203.0.113.1"},
		{"ip,spf\n203.0.113.1,pass\n", "", "203.0.113.1"},
		{"ip,netmask\n203.0.113.0,24\n198.51.100.0,255.255.255.128\n203.0.113.7,24\n203.0.113.8,\n", "", "203.0.113.0/24|198.51.100.0/25|203.0.113.7|203.0.113.8"},
		{"Start\tEnd\tNetblock\n203.0.113.0\t203.0.113.255\t24\n203.0.113.1\t203.0.113.9\t24\n", "Start=ip", "203.0.113.0/24|rejected"},
		{"start_ip,end_ip\n2001:db8::,2001:db8::ffff\n", "start_ip=ip", "2001:db8::/112"},
		{"起始IP,结束IP\n203.0.113.0,203.0.113.127\n", "起始IP=ip", "203.0.113.0/25"},
		{`{"ip":"203.0.113.0","prefix":24}`, "", "203.0.113.0/24"},
		{"ip,port\n203.0.113.1,443\n#\n# END, 1 entry\n#EOF\n", "", "203.0.113.1"},
		{"name,x\n4815162 Ontario Limited,\n123456 Ltd,\n第61398机械厂,\nHRB 123456,\n91310000MA1FL8XQ31,\n", "name=company_name",
			"name/4815162 Ontario Limited|name/123456 Ltd|name/第61398机械厂|HRB 123456|91310000MA1FL8XQ31"},
		{"name,x\nPassport 1234567,\n", "name=person_name", "Passport 1234567"},
	} {
		got := describeRows(c.file, RowOptions{Format: FormatCSV, Guess: true, Fields: blacklistFields}, strings.Fields(c.mapping)...)
		if strings.Join(got, "|") != c.want {
			t.Errorf("%q with %q:\ngot  %q\nwant %q", c.file, c.mapping, got, c.want)
		}
	}
}

func TestAnAllowedRowIsFoundBeforeAnythingIsSent(t *testing.T) {
	file := "ip,action\n" + strings.Repeat("203.0.113.1,block\n", 2*maxPeekRows) + "203.0.113.2,allow\n"
	reader, err := NewRowReader(strings.NewReader(file), RowOptions{Format: FormatCSV, Fields: blacklistFields})
	if err != nil {
		t.Fatal(err)
	}
	if err := reader.ValidateRest(); err == nil {
		t.Error("the file is valid")
	}
}

func TestAnOverriddenAdviceDoesNotDenyAnAllowedRow(t *testing.T) {
	for _, overrides := range []bool{false, true} {
		o := RowOptions{Format: FormatCSV, Fields: []string{"ip", "advice", "delisted"}, OverridesAdvice: overrides}
		if got := describeRows("ip,advice\n203.0.113.1,allow\n", o); strings.Contains(got[0], "advice=state") != overrides {
			t.Errorf("overridden: %t; got %q", overrides, got)
		}
	}
}

func TestTheInstitutionsCodeCompletesOneParty(t *testing.T) {
	o := RowOptions{Format: FormatCSV, Repeat: true, InstitutionCode: "0102", Fields: []string{"payee.merchant", "payer.account", "payee.account"}}
	got := describeRows("payee.merchant,payer.account,payee.account\n4711,6001,\n0103/4711,,\n,6001,\n,6001,6002\n#1,,\n", o)
	if want := []string{"0102/4711 6001", "0103/4711", "0102/6001", "6001 6002", "0102/#1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	got = describeRows("4711\n", RowOptions{Format: FormatValues, Identity: "value", Kind: risk.KindMerchant, InstitutionCode: "0102"})
	if !slices.Equal(got, []string{"0102/4711"}) {
		t.Errorf("a plain list: got %q", got)
	}
}

func TestOpenChargebacksAreSkipped(t *testing.T) {
	const disputes = "T-1,lost\nT-2,needs_response\nT-3,Under review\nT-4,warning_needs_response\nT-5,WARNING_UNDER_REVIEW\nT-6,已扣款\n"
	for _, c := range []struct {
		format              Format
		finding, file, want string
	}{
		{FormatCSV, "charged_back", "transaction_id,stage\n" + disputes, "T-1|T-6"},
		{FormatCSV, "charged_back", "transaction_id,dispute_status\n" + disputes, "T-1|T-6"},
		{FormatCSV, "charged_back", "transaction_id,result\nT-1,needs_response\nT-2,chargeback\n", "T-2 chargeback"},
		{FormatNDJSON, "charged_back", `{"transaction_id":"T-1","stage":"under_review"}` + "\n" + `{"transaction_id":"T-2","stage":"lost"}`, "T-2"},
		{FormatCSV, "", "transaction_id,result,stage\nT-1,chargeback,under_review\nT-2,approved,under_review\n", "T-2 approved"},
		{FormatCSV, "confirmed_fraud", "transaction_id,stage\nT-1,under_review\n", "T-1"},
	} {
		o := RowOptions{Format: c.format, Finding: c.finding, Fields: []string{"transaction_id", "decision_id", "result"}}
		if got := strings.Join(describeRows(c.file, o), "|"); got != c.want {
			t.Errorf("%s, %q: got %q, want %q", c.finding, c.file, got, c.want)
		}
	}
}

func TestTheTreasurysRemarksGoOnInAThirdFile(t *testing.T) {
	const wallet = "0xb23d1e7f1ebbfe668aa780fdce7315591209c8c4"
	remarks := "Linked To: " + strings.Repeat("X", 956) + "; Digital Currency Address - ETH " + wallet + "."
	for _, cut := range []int{sdnMaxRemarks, sdnMaxRemarks + 10} { // after a space, and inside the address
		sdn := `7,"ACME TRADE",-0- ,"CYBER2",-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,"` + remarks[:cut] + "\"\r\n"
		comments := `7,"` + remarks[cut:] + "\"\r\n"
		for file, want := range map[string]bool{sdn + comments: true, comments + sdn: true, sdn: false} {
			got := strings.Join(describeRows(file, RowOptions{Format: FormatOFAC, Fields: blacklistFields}), "|")
			if strings.Contains(got, wallet) != want || strings.Contains(got, "rejected") == want {
				t.Errorf("cut at %d, with the rest: %t; got %q", cut, want, got)
			}
		}
	}
}
