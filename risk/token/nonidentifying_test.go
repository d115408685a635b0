package token

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestWhyNonIdentifying(t *testing.T) {
	for _, test := range []struct {
		kind   risk.Kind
		values []string
		want   NonIdentifyingReason
	}{
		{risk.KindDevice, []string{"NULL", "null", "Null", "N/A", "#N/A", "None", "unknown", "UNKNOWN", "-", "无", "0", "000000000000000",
			"00000000-0000-0000-0000-000000000000", "00:00:00:00:00:00", "02:00:00:00:00:00", "02-00-00-00-00-00", "9774d56d682e549c", "9774D56D682E549C"}, Placeholder},
		{risk.KindDevice, []string{"38400000-8cf0-11bd-b23e-10b96e40000d", "352099001761481", "a1b2", "00:1A:2B:3C:4D:5E", "Nullable-7"}, Identifying},
		{risk.KindMerchant, []string{"jialian/NULL", "jialian/0000000", "N/A"}, Placeholder},
		{risk.KindMerchant, []string{"jialian/880000", "jialian/1", "jialian/11111111", "maxxx/maxxxl", "jialian/8800xx", "nulls/880000"}, Identifying},
		{risk.KindMerchant, []string{"null/880000", "N/A/880000", "48021000/****", "48021000/88**12", "48021000/8800xxxx", "48021000/xxxxxxxx", "48021000/合计", "000/7"}, Placeholder},
		{risk.KindCard, []string{"0000000000000000", "8888888888888888"}, Placeholder},
		{risk.KindAccount, []string{"102/6222****1234", "102/6222xxxx1234", "102/6222-xxx-1234", "102/6.22202E+18", "102/6E+18", "102/111111111111111", "102/账号"}, Placeholder},
		{risk.KindAccount, []string{"102/6222020012341234", "ICBKCNBJXXX/622202001234", "null/622202001234", "102/88888888", "GB82WEST12345698765432", "102/6E18"}, Identifying},
		{risk.KindDevice, []string{"测试", "账号", "合计", "同上", "暂缺", "无设备", "设备号", "IMEI", "true", "FALSE", "[null]", "111111111111111", "8.61234E+14", "86123****1234",
			"ffffffff-ffff-ffff-ffff-ffffffffffff", "FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF", "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"}, Placeholder},
		{risk.KindDevice, []string{"11111111", "truetype", "imei-352099001761481", "XXL-7", "0xxxy", "a*b", "ffffffff-ffff-ffff-ffff-fffffffffffe"}, Identifying},
		{risk.KindWallet, []string{"eth:0x0000000000000000000000000000000000000000"}, Placeholder},
		{risk.KindPerson, []string{"name/NULL", "name/无", "name/unknown", "name/张*", "name/姓名", "FR/PASSPORT/12****67"}, Placeholder},
		{risk.KindCompany, []string{"name/某**公司", "name/合计"}, Placeholder},
		{risk.KindCompany, []string{"name/E*TRADE", "name/True", "name/测试技术有限公司"}, Identifying},
		{risk.KindPerson, []string{"name/Jennifer Null", "name/Nan", "name/Na"}, Identifying},
		{risk.KindIP, []string{"10.0.0.6", "192.168.1.1", "192.168.0.0/16", "127.0.0.1", "0.0.0.0", "100.64.3.3", "169.254.1.1", "::1", "::", "fe80::1", "fd00::7", "::ffff:10.0.0.6"}, Unrouted},
		{risk.KindIP, []string{"192.0.2.1", "198.18.0.7", "203.0.113.0/24", "2001:db8::1", "8.8.8.8", "0.0.0.0/0", "172.32.0.1"}, Identifying},
		{risk.KindURL, []string{"http://192.168.1.1/pay"}, Unrouted},
		{risk.KindDomain, []string{"com", "com.cn", "co.uk", "github.io", "gov.cn"}, PublicSuffix},
		{risk.KindDomain, []string{"qq.com", "gmail.com", "163.com", "outlook.com", "yahoo.com.hk", "yahoo.com.tw", "hotmail.co.jp", "outlook.de", "privaterelay.appleid.com", "mail.qq.com"}, MailProvider},
		{risk.KindDomain, []string{"example.com.cn", "mailinator.com", "shop.example"}, Identifying},
		{risk.KindEmail, []string{"null@null.com", "none@none", "***@qq.com", "z***@example.com", "138xxxx8000@139.com", "null@qq.com", "N/A@gmail.com"}, Placeholder},
		{risk.KindEmail, []string{"null@example.com", "someone@qq.com", "xxx@qq.com", "test@qq.com", "a*b@example.com"}, Identifying},
	} {
		for _, value := range test.values {
			s, err := Normalise(test.kind, value)
			if err != nil {
				if test.want == Identifying {
					t.Errorf("%s %s: %v", test.kind, value, err)
				}
				continue // a value that Normalise refuses cannot be listed
			}
			if test.kind == risk.KindIP && UnroutedIP(value) != (test.want == Unrouted) {
				t.Errorf("UnroutedIP is wrong about %s", value)
			}
			if got := WhyNonIdentifying(s); got != test.want {
				t.Errorf("%s %s: got %q, want %q", test.kind, value, got, test.want)
			}
		}
	}
}

// Blacklisting a mail provider's domain affects its web pages, but not its mailboxes.
func TestWhyLookupIgnored(t *testing.T) {
	ring := newTestKeyring(t, 1)
	for _, test := range []struct {
		kind   risk.Kind
		value  string
		listed string
		want   NonIdentifyingReason
	}{
		{risk.KindEmail, "someone@qq.com", "qq.com", MailProvider},
		{risk.KindEmail, "someone@vip.qq.com", "qq.com", MailProvider},
		{risk.KindEmail, "someone@mailinator.com", "mailinator.com", Identifying},
		{risk.KindURL, "https://qq.com/pay", "qq.com", Identifying},
		{risk.KindURL, "https://www.example.com.cn/pay", "com.cn", PublicSuffix},
		{risk.KindURL, "https://www.example.com.cn/pay", "example.com.cn", Identifying},
		{risk.KindDomain, "shop.github.io", "github.io", PublicSuffix},
		{risk.KindDomain, "shop.github.io", "shop.github.io", Identifying},
		{risk.KindEmail, "x@shop.example.co.uk", "co.uk", PublicSuffix},
	} {
		listed, err := ring.TokenForListing(risk.KindDomain, test.listed)
		if err != nil {
			t.Fatal(err)
		}
		s, err := Normalise(test.kind, test.value)
		if err != nil {
			t.Fatal(err)
		}
		// AppendSubjectLookups returns the tokens that a check looks up.
		if !slices.Contains(ring.AppendSubjectLookups(nil, s, AllScopes()), listed) {
			t.Fatalf("a check of %s does not look up %s", test.value, test.listed)
		}
		if got := WhyLookupIgnored(s, listed); got != test.want {
			t.Errorf("listing of %s, check of %s: got %q, want %q", test.listed, test.value, got, test.want)
		}
	}
}

func TestNonIdentifyingTokens(t *testing.T) {
	ring := newTestKeyring(t, 1, 2)
	tokens := ring.NonIdentifyingTokens()
	for _, test := range []struct {
		kind  risk.Kind
		value string
		want  NonIdentifyingReason
	}{
		{risk.KindDevice, "NULL", Placeholder}, {risk.KindDevice, "000000000000000", Placeholder}, {risk.KindDevice, "02:00:00:00:00:00", Placeholder},
		{risk.KindDomain, "com.cn", PublicSuffix}, {risk.KindDomain, "qq.com", MailProvider}, {risk.KindPerson, "name/无", Placeholder},
		{risk.KindDevice, "111111111111111", Placeholder}, {risk.KindDevice, "ffffffff-ffff-ffff-ffff-ffffffffffff", Placeholder}, {risk.KindEmail, "null@qq.com", Placeholder},
		{risk.KindDomain, "example.com", Identifying}, {risk.KindDevice, "352099001761481", Identifying},
	} {
		s, err := Normalise(test.kind, test.value)
		if err != nil {
			t.Fatal(err)
		}
		for _, lookup := range appendTokens(ring, nil, s.Kind, s.Scope, s.Value) {
			if tokens[lookup] != test.want {
				t.Errorf("%s %s in epoch %d: got %q, want %q", test.kind, test.value, lookup.Epoch, tokens[lookup], test.want)
			}
		}
	}
}

// A client may send only tokens (keyed hashes) instead of identifiers. The node must then recognise
// a placeholder by its token. Some placeholders, such as masked numbers, are too numerous to list.
// So [SubjectForLookup] replaces them with a substitute whose token the node knows.
func TestSubstitutesHaveKnownTokens(t *testing.T) {
	ring := newTestKeyring(t, 1)
	tokens := ring.NonIdentifyingTokens()
	for kind, values := range map[risk.Kind][]string{
		risk.KindDevice: {"NULL", "86123****1234"}, risk.KindAccount: {"102/6222****1234"}, risk.KindMerchant: {"null/880000"}, risk.KindEmail: {"***@qq.com", "null@gmail.com"},
		risk.KindPerson: {"name/张*", "name/姓名", "FR/PASSPORT/12****67"}, risk.KindCompany: {"name/某**公司"}, risk.KindIP: {"10.1.2.3"}, risk.KindMiniProgram: {"wx****"},
	} {
		for _, value := range values {
			s, err := Normalise(kind, value)
			if err != nil {
				t.Fatal(value, err)
			}
			if lookup := ring.ExactTokens(SubjectForLookup(s))[0]; tokens[lookup] == Identifying {
				t.Errorf("%s %s has a substitute whose token is not known", kind, value)
			}
		}
	}
}

func BenchmarkNonIdentifyingTokens(b *testing.B) {
	ring := newTestKeyring(b, 1)
	for b.Loop() {
		b.ReportMetric(float64(len(ring.NonIdentifyingTokens())), "tokens")
	}
}

func newTestKeyring(t testing.TB, epochs ...risk.Epoch) *Keyring {
	t.Helper()
	var keys []Key
	for _, epoch := range epochs {
		keys = append(keys, NewKey(epoch, [32]byte{byte(epoch), 1}))
	}
	ring, err := NewKeyring(keys...)
	if err != nil {
		t.Fatal(err)
	}
	return ring
}
