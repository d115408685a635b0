package token

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func testKeyring(t testing.TB, protocol uint32) *Keyring {
	t.Helper()
	ring, err := NewKeyring(NewKey(1, [32]byte{1}))
	if err != nil {
		t.Fatal(err)
	}
	return ring.ForProtocol(protocol)
}

// finds reports whether a check of asked finds a new listing of listed. The error is that of either value.
func (r *Keyring) finds(kind risk.Kind, listed, asked string) (bool, error) {
	subject, err := Normalise(kind, listed)
	if err != nil {
		return false, err
	}
	lookups, err := r.AppendLookups(nil, kind, asked, AllScopes())
	tokens := append(r.ListingTokens(subject), r.PlainTokens(subject)...)
	return slices.ContainsFunc(tokens, func(token risk.TokenLookup) bool { return slices.Contains(lookups, token) }), err
}

// The XRP addresses are the examples of the standard XLS-5d: one account without a tag, and with the tags 1 and 2.
const (
	classicXRP = "xrp:rGWrZyQqhTp9Xu7G5Pkayo7bXjH4k4QYpf"
	untaggedX  = "xrp:XVLhHMPHU98es4dbozjVtdWzVrDjtV5fdx1mHp98tDMoQXb"
	firstTagX  = "xrp:XVLhHMPHU98es4dbozjVtdWzVrDjtV8xvjGQTYPiAx6gwDC"
	secondTagX = "xrp:XVLhHMPHU98es4dbozjVtdWzVrDjtV8zpDURx7DzBCkrQE7"
)

// subjectsBySpelling has the spellings of one subject in each row. No two rows are the same subject.
var subjectsBySpelling = map[risk.Kind][][]string{
	risk.KindPerson: {
		{"name/José Muñoz", "name/Jose Munoz", "name/MUÑOZ, Jose", "name/Jose\u0301 Munoz;", `name/[José Muñoz]`, `"name/Jos\u00e9 Mu\u00f1oz"`},
		{"name/AL-QARIBI, Tamir", "name/Tamir Al Qaribi", "name/Tamir al‑Qaribi"}, {"name/Sa'id Benharo", "name/Said Benharo", "name/Saʿīd Benharo"},
		{"name/Søren Łęcki", "name/Soren Lecki"}, {"name/Nguyễn Văn Đức", "name/Nguyen Van Duc"}, {"name/İpek Işık", "name/Ipek Isik"},
		{"name/韩　岚", "name/韩岚", "name/韩 岚", "name/【韩岚】"}, {"name/林江"}, {"name/江林"},
		{"name/阿里木·买提江", "name/阿里木.买提江", "name/阿里木 买提江", "name/阿里木买提江"},
		{"name/Андрей Ким"}, {"name/Андреи Ким"}, {"name/ハナ"}, {"name/バナ"}, {"name/Marta Oleniak"}, {"name/Marta Olenik"},
		{"FR/护照/12AB34567", "FR/PASSPORT/12AB34567", "fr/Passport No./12ab34567", "FR/PASSEPORT/[12AB34567]", "FR/PASSPORT/12AB34567,"},
		{"FR/ID/12AB34567", "FR/ID-CARD/12AB34567", "FR/身份证/12AB34567"}, {"DE/PASSPORT/12AB34567"}, {"FR/VISA/12AB34567"},
		{"11010519491231002X", "CN-ID/110105491231002", "cn/id/110105 491231 002", "CN/身份证/11010519491231002X", "CN/居民身份证/110105491231002",
			"CN/二代身份证/11010519491231002X", "CN/01/11010519491231002X"},
		{"BR/TAX-ID/123.456.789-09", "BR/TIN/12345678909"}, {"CN/中国护照/E12345678", "CN/P/E12345678"}, {"name/ZHAO/LIULI", "name/Liuli Zhao"},
	},
	risk.KindCompany: {
		{"name/Northgale Co., Ltd.", "name/Northgale Company Limited", "name/NORTHGALE CO LIMITED"}, {"name/Northgale"}, {"name/Northgale Ltd", "name/Northgale Limited"},
		{"name/Northgale LLC", "name/Northgale L.L.C.", "name/Northgale Limited Liability Company"}, {"name/Northgale Inc", "name/Northgale, Incorporated"},
		{"name/Brel & Sons Ltd", "name/Brel and Sons Ltd", "name/Brel&Sons Limited"}, {"name/Sons and Brel Ltd"},
		{`name/OOO "Vektral" Group`, "name/OOO Vektral Group", "name/OOO «Vektral» Group"},
		{"name/Café S.à r.l.", "name/Cafe SARL", "name/Café Société à responsabilité limitée"},
		{"name/示例（上海）有限公司", "name/示例 (上海) 有限责任公司"}, {"name/示例（上海）股份有限公司"}, {"name/TCL 示例", "name/TCL示例"},
		{"91350100M000100Y43", "CN/统一社会信用代码/91350100M000100Y43", "CN/USCC/91350100M000100Y43", "CN/TAX-ID/91350100M000100Y43"},
		{"GB/COMPANIES HOUSE/01234567", "GB/REGISTRATION/01234567"}, {"GB/TAX-ID/01234567"},
	},
	risk.KindURL: {
		{"https://a.example/pay", "http://a.example/pay", "http://a.example/pay/", "hxxp://a.example:80/pay", "hXXps://a.example/pay/?",
			"https://a.example/pay?utm_source=sms&fbclid=1", "http://a.example/pay/;", "https://a.example/pay】"},
		{"https://a.example/Pay"}, {"https://a.example", "http://a.example/?utm_medium=x"}, {"https://a.example:8443/pay"}, {"ftp://a.example/pay"},
		{"https://a.example/pay?id=7", "http://a.example/pay/?gclid=x&id=7&from=timeline"}, {"https://a.example/pay?id=8"},
		{"https://a.example/pay?from=Li"}, {"https://a.example/pay?ref=sms"}, {"https://a.example/w_(x)", "https://a.example/w_(x),"},
		{"wxp://f2f0AbCd", "wxp://f2f0AbCd/"}, {"wxp://f2f0abcd"}, {"weixin://pay?pr=A&utm_source=1"}, {"weixin://pay?pr=A"},
	},
	risk.KindEmail: {
		{"made.up@gmail.com", "madeup+shop@gmail.com", "M.adeup@googlemail.com", "madeup@gmail.com"}, {"made-up@gmail.com"},
		{"made.up@outlook.com", "made.up+shop@outlook.com"}, {"madeup@outlook.com"}, {"made.up@firm.example"}, {"madeup@firm.example"},
		{"madeup+shop@firm.example"}, {"madeup@qq.com"}, {"madeup+shop@qq.com"}, {"madeup@mail.gmail.com"}, {"made.up@protonmail.com", "madeup@proton.me"},
	},
	risk.KindDevice: {
		{"6b1f0c52-77aa-4e0b-9d21-5c3e8a90b7d4", "6B1F0C5277AA4E0B9D215C3E8A90B7D4", "6b1f0c5277aa4e0b9d215c3e8a90b7d4", "urn:uuid:6b1f0c52-77aa-4e0b-9d21-5c3e8a90b7d4",
			"(6B1F0C52-77AA-4E0B-9D21-5C3E8A90B7D4)"},
		{"00:1a:2b:3c:4d:5e", "001A2B3C4D5E", "001a.2b3c.4d5e"}, {"9F74D56D682E549C", "9f74d56d682e549c", "0x9F74D56D682E549C"},
		{"12-3456789a", "12-3456789A"}, {"123-456789a"}, {"QmFzZTY0/aBcD", `"QmFzZTY0\/aBcD"`, "【QmFzZTY0/aBcD】"}, {"QmFzZTY0/AbCd"}, {"AbC-012"}, {"abc-012"},
	},
	risk.KindWallet: {
		{classicXRP, untaggedX}, {"eip155:1:0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "eth:0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed", "eip155:137:0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed"},
		{"near:Alice1"}, {"near:alice1"},
	},
	risk.KindMerchant: {
		{"0102/4711", "[0102/4711]", "【0102/4711】", "0102/4711,", "0102/4711；", "0102/4711。", `"0102\/4711"`, "0102/[4711]", "[b'0102/4711'],", "<0102/4711>"},
		{"0102/47,11"}, {"0102/4711(2)"}, {"嘉联/4711", `"\u5609\u8054\/4711"`},
	},
	risk.KindAccount:     {{"102/622202001234", "[102/6222 0200 1234]", `102\/622202001234;`}},
	risk.KindMiniProgram: {{"wx0123456789abcdef", "（wx0123456789abcdef）"}, {"WX0123456789ABCDEF"}},
}

func TestOnlyTheSameSubjectIsFound(t *testing.T) {
	ring := testKeyring(t, risk.ProtocolVersion)
	for kind, subjects := range subjectsBySpelling {
		for i, spellings := range subjects {
			for j, others := range subjects {
				for _, listed := range spellings {
					for _, asked := range others {
						if isFound, err := ring.finds(kind, listed, asked); err != nil || isFound != (i == j) {
							t.Errorf("%s: listed %q, asked %q: found is %t, %v", kind, listed, asked, isFound, err)
						}
					}
				}
			}
		}
	}
}

func TestTagOfAnXRPAddressIsOneCustomer(t *testing.T) {
	ring := testKeyring(t, risk.ProtocolVersion)
	for pair, want := range map[[2]string]bool{{classicXRP, firstTagX}: true, {untaggedX, firstTagX}: true, {firstTagX, firstTagX}: true,
		{firstTagX, classicXRP}: false, {firstTagX, untaggedX}: false, {firstTagX, secondTagX}: false} {
		if isFound, err := ring.finds(risk.KindWallet, pair[0], pair[1]); err != nil || isFound != want {
			t.Errorf("listed %s, asked %s: found is %t, %v", pair[0], pair[1], isFound, err)
		}
	}
}

func TestCompanyAndAgentAreOneSubject(t *testing.T) {
	ring := testKeyring(t, risk.ProtocolVersion)
	for _, kind := range []risk.Kind{risk.KindAgent, risk.KindCompany} {
		listed, err := ring.TokenForListing(kind, "91350100M000100Y43")
		lookups, askErr := ring.AppendLookups(nil, kind.Twin(), "91350100m000100y43", ScopesInUse{})
		if err != nil || askErr != nil || !slices.Contains(lookups, listed) {
			t.Errorf("a listed %s is not found as %s: %v, %v", kind, kind.Twin(), err, askErr)
		}
	}
}

func TestPlainFormIsListedFromProtocol9AndReplacesNothing(t *testing.T) {
	before, after := testKeyring(t, 8), testKeyring(t, 9)
	subject, err := Normalise(risk.KindPerson, "name/José")
	if err != nil || before.PlainTokens(subject) != nil || before.ListSubject(subject) != after.ListSubject(subject) {
		t.Fatalf("protocol 8 has a plain token, or protocol 9 has another token: %v", err)
	}
	if isFound, err := before.finds(risk.KindPerson, "name/Jose", "name/José"); !isFound {
		t.Errorf("under protocol 8, a listing in the plain spelling is not found: %v", err)
	}
	if plain := after.PlainTokens(subject)[0]; slices.Contains(after.ReplacedTokens(subject), plain) || !slices.Contains(after.ExactTokens(subject), plain) {
		t.Error("an import would lift the listing in the plain spelling, or a search would miss it")
	}
}

func TestShortIdentityNumberNeedsPrefixRegionAndDate(t *testing.T) {
	for _, raw := range []string{"110105491231002", "CN-ID/990105491231002", "CN-ID/110105490231002", "CN-ID/11010549123100"} {
		if s, err := Normalise(risk.KindPerson, raw); err == nil {
			t.Errorf("%s is accepted as %s", raw, s.Value)
		}
	}
}

func TestOnlyUnionPayCardsMayLackTheirLuhnDigit(t *testing.T) {
	for raw, want := range map[string]string{"6222 0200 1234 5678": "6222020012345678", "'6222020012345678": "6222020012345678",
		"4111111111111112": "", "6222020012345670001234": "", "622202******5678": "", "6200000000000005": ""} {
		if s, isCard := CardWithoutLuhn(raw); s.Value != want || isCard != (want != "") {
			t.Errorf("%s gives %q, %t", raw, s.Value, isCard)
		}
	}
}
