package token

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/risk"
)

// example is a spelling and its normal form. An empty normal form means that the spelling is
// refused.
type example struct{ written, normal string }

// kindDoc is the section of docs/reference/identifiers.md about one kind of identifier. If you change a
// normal form, add examples here. They appear on the page, and a test verifies them.
type kindDoc struct {
	kind         risk.Kind
	zh, form     string
	alsoLookedUp string // further values that a check looks up
	placeholders []string
	examples     []example
}

var kindDocs = []kindDoc{
	{kind: risk.KindIP, zh: "IP 地址", form: "address or range (CIDR prefix), always with the prefix length", alsoLookedUp: "every listed range that contains it",
		placeholders: []string{"10.0.0.6", "127.0.0.1"}, examples: []example{
			{"192.0.2.1", "192.0.2.1/32"}, {"192.0.2.0/24", "192.0.2.0/24"}, {"2001:DB8:0:0::1", "2001:db8::1/128"}, {"::ffff:192.0.2.1", "192.0.2.1/32"},
			{"192.0.2.1/24", ""}, {"192.0.2.01", ""}}},
	{kind: risk.KindDomain, zh: "域名", form: "lowercase; internationalized names as `xn--…`", alsoLookedUp: "its listed parent domains",
		placeholders: []string{"com.cn", "github.io"}, examples: []example{
			{"Example.ORG.", "example.org"}, {"ｅｘａｍｐｌｅ．org", "example.org"}, {"bücher.example", "xn--bcher-kva.example"}, {"例子。中国", "xn--fsqu00a.xn--fiqs8s"},
			{"https://example.org", ""}, {"*.example.org", ""}, {"192.0.2.1", ""}}},
	{kind: risk.KindEmail, zh: "邮箱", form: "lowercase; the domain part is normalized like a `domain`", alsoLookedUp: "its domain and the listed parent domains, unless the domain is a public mail provider",
		placeholders: []string{"null@null.com"}, examples: []example{
			{"A.b+c@Example.ORG", "a.b+c@example.org"}, {"123456789@QQ.com", "123456789@qq.com"}, {`"john.doe"@example.org`, "john.doe@example.org"},
			{"John Doe <john@example.org>", ""}, {"john@example,org", ""}}},
	{kind: risk.KindURL, zh: "网址", form: "scheme and host in lowercase; user, default port and fragment are removed; path and query keep their case", alsoLookedUp: "its host, as a domain or an IP address",
		placeholders: []string{"http://192.168.0.1/"}, examples: []example{
			{"HTTPS://Example.ORG:443/a/../Pay?Id=7#top", "https://example.org/Pay?Id=7"}, {"https://user:pass@example.org", "https://example.org/"},
			{"weixin://wxpay/bizpayurl?pr=AbCdEfG", "weixin://wxpay/bizpayurl?pr=AbCdEfG"}, {"wxp://f2f0AbCdEf", "wxp://f2f0AbCdEf"}, {"example.org/login", ""}, {"mailto:a@example.org", ""}}},
	{kind: risk.KindPhone, zh: "手机号", form: "E.164: `+`, country code and number", placeholders: nil, examples: []example{
		{"13800138000", "+8613800138000"}, {"+86 138-0013-8000", "+8613800138000"}, {"0086 138 0013 8000", "+8613800138000"}, {"(+86) 13800138000", "+8613800138000"}, {"010-65529988", "+861065529988"}, {"+44 (0)20 7946 0018", "+442079460018"},
		{"2025550143", ""}, {"+86 138 0013 800", ""}, {"+86 138 0013 8000 ext 5", ""}}},
	{kind: risk.KindCard, zh: "银行卡", form: "12 to 19 digits, ending in a Luhn check digit", placeholders: []string{"0000000000000000"}, examples: []example{
		{"4111 1111 1111 1111", "4111111111111111"}, {"４１１１-1111-1111-1111", "4111111111111111"}, {"4111111111111112", ""}, {"411111******1111", ""}, {"4.11111E+15", ""}}},
	{kind: risk.KindAccount, zh: "账户", form: "an IBAN, or `bank code/number`, in uppercase", alsoLookedUp: "the same number under [each code of its bank](#codes-of-institutions), and the card with the same number", placeholders: []string{"102/6222****1234"}, examples: []example{
		{"gb82 west 1234 5698 7654 32", "GB82WEST12345698765432"}, {"102100099996 / 6222 0200-1234", "102100099996/622202001234"}, {"icbkcnbjxxx/ab12", "ICBKCNBJ/AB12"},
		{"6222020012345678", ""}, {"GB00WEST12345698765432", ""}}},
	{kind: risk.KindPerson, zh: "个人", form: "`CN-ID/number` (GB 11643), `country/document/number`, or `name/full name` with its words in alphabetical order", placeholders: []string{"name/unknown"}, examples: []example{
		{"cn-id/110105 19491231 002x", "CN-ID/11010519491231002X"}, {"CN/ID/11010519491231002X", "CN-ID/11010519491231002X"}, {"fr/passport/12 ab-34567", "FR/PASSPORT/12AB34567"},
		{"11010519491231002X", "CN-ID/11010519491231002X"}, {"CN-ID/110105491231002", "CN-ID/11010519491231002X"}, {"HK/ID/A123456(3)", "HK/ID/A1234563"}, {"name/ZHANG, San", "name/san zhang"}, {"name/San Zhang", "name/san zhang"}, {"name/张三", "name/张三"}, {"name/M黮ler", ""}, {"CN-ID/110105194912310021", ""}, {"Zhang San", ""}}},
	{kind: risk.KindCompany, zh: "企业", form: "18-character credit code (统一社会信用代码, GB 32100), `country/register/number`, or `name/full name`", alsoLookedUp: "the agent with the same value", placeholders: []string{"name/无"}, examples: []example{
		{"91350100 m000100y-43", "91350100M000100Y43"}, {"gb / companies house / 0123-4567", "GB/COMPANIES HOUSE/01234567"}, {"name/示例（上海）有限公司", "name/示例(上海)有限公司"}, {"name/Example Co., Ltd.", "name/example co ltd"}, {"name/TCL科技Ltd", "name/tcl科技ltd"}, {"name/A和B商行", "name/a和b商行"},
		{"91350100M000100Y44", ""}, {"GB/1234", ""}}},
	{kind: risk.KindAgent, zh: "外包服务机构", form: "same as company", alsoLookedUp: "the company with the same value", placeholders: []string{"name/无"}, examples: []example{{"91350100m000100y43", "91350100M000100Y43"}, {"1234", ""}}},
	{kind: risk.KindMerchant, zh: "商户", form: "`acquirer/merchant number`, in uppercase", alsoLookedUp: "the same number under [each code of its acquirer](#codes-of-institutions)", placeholders: []string{"48021000/0"}, examples: []example{
		{"48021000 / 898440358120123", "48021000/898440358120123"}, {"acq-7/m 01", "ACQ-7/M 01"}, {"898440358120123", ""}}},
	{kind: risk.KindTerminal, zh: "终端", form: "`acquirer/terminal number`, in uppercase", alsoLookedUp: "same as merchant", placeholders: []string{"48021000/null"}, examples: []example{{"48021000/t0000017", "48021000/T0000017"}, {"t0000017", ""}}},
	{kind: risk.KindStore, zh: "门店", form: "`acquirer/store number`, in uppercase", alsoLookedUp: "same as merchant", placeholders: []string{"48021000/null"}, examples: []example{{"48021000/s-12", "48021000/S-12"}, {"s-12", ""}}},
	{kind: risk.KindWallet, zh: "钱包", form: "`chain:address`, with the address's checksum verified; all EVM chains are written `eth`, because they share their addresses. An e-wallet, such as K PLUS or the digital yuan, is `operator:number`", alsoLookedUp: "a wallet's number under [each code of its operator](#codes-of-institutions), and with the country's calling code; for an XRP address with a tag, the whole account", placeholders: []string{"eth:0x0000000000000000000000000000000000000000"}, examples: []example{
		{"0x0123456789ABCDEF0123456789ABCDEF01234567", "eth:0x0123456789abcdef0123456789abcdef01234567"}, {"polygon:0x0123456789abcdef0123456789abcdef01234567", "eth:0x0123456789abcdef0123456789abcdef01234567"},
		{"eip155:1:0x0123456789abcdef0123456789abcdef01234567", "eth:0x0123456789abcdef0123456789abcdef01234567"},
		{"BITCOIN:BC1QW508D6QEJXTDG4Y5R3ZARVARY0C5XW7KV8F3T4", "btc:bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"}, {"USDT-TRC20:TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t", "tron:TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t"}, {"btc:41", ""},
		{"K PLUS:0812345678", "kplus:0812345678"}, {"kplus/+66 81-234-5678", "kplus:0812345678"}, {"Touch 'n Go 0123456789", "touchngo:0123456789"}, {"支付宝香港:91234567", "alipayhk:91234567"},
		{"数字人民币:0022 0000 1234 5678", "ecny:0022000012345678"}, {"New Pay:0812345678", "newpay:0812345678"}, {"0812345678", ""}, {"kplus:", ""}}},
	{kind: risk.KindDevice, zh: "设备", form: "a UUID or MAC address in lowercase, an IMEI as 15 digits; any other id is unchanged and case-sensitive", placeholders: []string{"020000000000", "00000000-0000-0000-0000-000000000000"}, examples: []example{
		{" AbC-0123 ", "AbC-0123"}, {"38400000-8CF0-11BD-B23E-10B96E40000D", "38400000-8cf0-11bd-b23e-10b96e40000d"}, {"00-1A-2B-3C-4D-5E", "00:1a:2b:3c:4d:5e"}}},
	{kind: risk.KindMiniProgram, zh: "小程序", form: "the platform's id, unchanged and case-sensitive", placeholders: []string{"null"}, examples: []example{{"wx0123456789abcdef", "wx0123456789abcdef"}}},
}

func TestPageOfIdentifiers(t *testing.T) {
	page := &strings.Builder{}
	page.WriteString(`# Identifier formats

An identifier has a kind and a value: ` + "`--kind ip 192.0.2.1`, `--subject payee.phone=13800138000`" + `. risknet converts each value to a normal form, so that [different spellings](#other-spellings) match the same listing. It then replaces the normal form with a token (a keyed hash). Only the token is stored and shared with other institutions. This page is generated from the tests of package [token](../../risk/token) by ` + "`go generate ./docs`" + `.

For every kind, whitespace and quotation marks around the value are ignored. So is a leading apostrophe or backtick, which people add to make a spreadsheet treat a number as text. Merchant, terminal, store, account, device and mini program identifiers must not contain a double quote or backtick. A value is rejected if it is empty, is not UTF-8, or contains a control character.

| kind | 中文 | normal form | a check also looks up |
|---|---|---|---|
`)
	for _, doc := range kindDocs {
		fmt.Fprintf(page, "| [`%s`](#%s) | %s | %s | %s |\n", doc.kind, doc.kind, doc.zh, doc.form, doc.alsoLookedUp)
	}
	page.WriteString("\nA `name/…` is a weak identifier, because several parties can have the same name. Its listing advises at most `step_up` (verify the payer).\n")
	for _, doc := range kindDocs {
		fmt.Fprintf(page, "\n## %s\n\n| input | normal form |\n|---|---|\n", doc.kind)
		for _, e := range doc.examples {
			result := "`" + e.normal + "`"
			if e.normal == "" {
				result = "rejected: " + strings.ReplaceAll(refusalText(t, doc.kind, e.written), "|", `\|`)
			}
			fmt.Fprintf(page, "| `%s` | %s |\n", strings.TrimSpace(e.written), result)
		}
	}
	writePlainForms(page)
	writeCodes(page)
	writeNonIdentifying(page)
	docs.Check(t, "../../docs/reference/identifiers.md", page.String())
}

func refusalText(t *testing.T, kind risk.Kind, raw string) string {
	t.Helper()
	s, err := Normalise(kind, raw)
	refused, ok := errors.AsType[*risk.Error](err)
	if !ok {
		t.Errorf("%s: Normalise(%q) = %q, want an error", kind, raw, s.Value)
		return ""
	}
	return refused.Text
}

// plainFormDocs has the rows of the section about other spellings. Each pair is one subject.
var plainFormDocs = []struct {
	kind          risk.Kind
	same, differs string
	pair          [2]string
}{
	{risk.KindPerson, "accents on Latin letters, apostrophes and quotation marks in a name; a hyphen is treated as a space", "the position of spaces in a Latin-script name, and alternative transliterations, such as `ue` for `ü`", [2]string{"name/José AL-QARIBI", "name/Jose Al Qaribi"}},
	{risk.KindPerson, "spaces and dots between Chinese, Japanese or Korean characters", "character order within a word, and traditional versus simplified characters", [2]string{"name/阿里木·买提江", "name/阿里木 买提江"}},
	{risk.KindPerson, "common alternative names for a document or register type; the type given for a Chinese identity number or credit code", "the country, and unknown types", [2]string{"FR/护照/12AB34567", "FR/PASSPORT/12AB34567"}},
	{risk.KindCompany, "the same as for a person, plus `&` versus `and`, and whether the legal form is spelled out", "the legal form itself, and word order", [2]string{"name/Brel & Sons Co., Ltd.", "name/Brel and Sons Company Limited"}},
	{risk.KindURL, "`http`, `https` or `hxxp`, a trailing slash, and known tracking parameters such as `utm_…` and `gclid`", "other parameters, and letter case in the path", [2]string{"hxxp://a.example/pay/", "https://a.example/pay?utm_source=sms"}},
	{risk.KindEmail, "`+…` at Gmail, Outlook, iCloud, Proton, Fastmail and Yandex; dots at Gmail and Proton", "dots and `+` at all other domains", [2]string{"made.up@gmail.com", "madeup+shop@gmail.com"}},
	{risk.KindDevice, "letter case and regular separators in an id of eight or more hexadecimal digits", "letter case in all other ids", [2]string{"001A2B3C4D5E", "00:1a:2b:3c:4d:5e"}},
	{risk.KindWallet, "whether an XRP address is an X-address or a classic address", "the tag of an X-address", [2]string{untaggedX, classicXRP}},
	{risk.KindMerchant, "for any kind: brackets around the value, a trailing comma or semicolon, and JSON escapes. Kinds with a strict syntax reject them", "punctuation inside the value", [2]string{"【0102/4711】", `0102\/4711,`}},
}

func writePlainForms(page *strings.Builder) {
	page.WriteString(`
## Other spellings

Spellings with different normal forms can still refer to the same subject. They share a plain form, which a check also looks up:

| kind | ignored differences | example | significant differences |
|---|---|---|---|
`)
	for _, doc := range plainFormDocs {
		fmt.Fprintf(page, "| %s | %s | `%s`, `%s` | %s |\n", doc.kind, doc.same, doc.pair[0], doc.pair[1], doc.differs)
	}
	page.WriteString(strings.ReplaceAll(`
- A listing, protection, exception or watched subject stores tokens for both forms. ´risknet inbox watch´ counts both, and ´risknet override list´ shows a line for each. To change or remove such an exception, use the spelling that you added it with.
- Payments are counted by the normal form. Suspending a listing, or lifting it as an error, does not block a new report whose spelling has a different normal form.

**A 15-digit identity number** is converted to 18 characters if its province and date are valid. It needs the prefix ´CN-ID/´, or a column with a header such as 身份证号码 or ´id_number´.

**Some UnionPay cards have no Luhn check digit.** Use ´risknet list import --exact´ to list a number that begins with 62 and fails Luhn validation. Checks need no flag to find it. If the number is not listed, they treat it as unreadable.
`, "´", "`"))
}

func TestPlainFormsOnThePageAreOneSubject(t *testing.T) {
	ring := testKeyring(t, risk.ProtocolVersion)
	for _, doc := range plainFormDocs {
		if isFound, err := ring.finds(doc.kind, doc.pair[0], doc.pair[1]); !isFound {
			t.Errorf("%q is not found as %q: %v", doc.pair[0], doc.pair[1], err)
		}
	}
}

// writeCodes writes the section about the directory of institution codes.
func writeCodes(page *strings.Builder) {
	entry := func(kinds risk.KindSet, names ...string) (code risk.InstitutionCodeEntry) {
		for _, name := range names {
			code.Names = append(code.Names, risk.InstitutionName{Name: name})
		}
		code.Kinds = kinds
		return code
	}
	codes := NewCodes(&risk.InstitutionCodes{List: []risk.InstitutionCodeEntry{
		entry(1<<risk.KindMerchant|1<<risk.KindTerminal|1<<risk.KindStore, "48021000", "JIALIAN", "嘉联"), entry(1<<risk.KindAccount, "102", "ICBKCNBJ", "工商银行"),
		entry(1<<risk.KindAccount, "48060001", "K PLUS")}}, 0)
	page.WriteString(`
## Codes of institutions

A merchant, terminal, store or account identifier begins with an institution's code or name, followed by a slash. A wallet that is not on a blockchain begins with its operator's code or name, followed by a colon. One institution can have several codes and names, so the hub, which runs the network, maintains a directory of them for all nodes and programs:

    risknet institution code add 48021000 jialian 嘉联 --kind merchant,terminal,store
    risknet institution code add 102 ICBKCNBJ 工商银行 --kind account
    risknet institution code add 48060001 "K PLUS" --kind wallet

New listings then use the first code in the institution's entry. A check looks up all of its codes and names, so it also finds listings that predate the directory:

| input | listed as | also looked up as |
|---|---|---|
`)
	for _, e := range []struct {
		kind    risk.Kind
		written string
	}{{risk.KindMerchant, "jialian/880000"}, {risk.KindStore, "48021000/s-12"}, {risk.KindAccount, "ICBKCNBJXXX/622202001234"}, {risk.KindAccount, "102100099996/622202001234"}, {risk.KindWallet, "K PLUS:0812345678"}} {
		s, _ := Normalise(e.kind, e.written)
		fmt.Fprintf(page, "| %s `%s` | `%s` | `%s` |\n", e.kind, e.written, codes.Canonical(e.kind, s.Value), strings.Join(codes.AppendAliases(nil, e.kind, s.Value), "` `"))
	}
	page.WriteString(`
- **A bank's branches** need no entry. In China's payment system CNAPS, a branch has a 12-digit number, whose first three digits identify the bank. In an 11-character BIC, the first 8 characters identify the bank. Some prefixes are shared by many banks, such as 313 for all city commercial banks. Add such a bank by its BIC, its name and its full branch numbers.
- **A wallet** is an account at its operator, so ` + "`--kind wallet` and `--kind account`" + ` are equivalent. Common wallets are recognized by their English and Chinese names, and need no entry. A rarer spelling such as ` + "`WeChat港币钱包`" + ` works in checks, but a report must use the name that its warning gives.
- **An unknown code** is looked up unchanged. The response then includes a note about the code, as a reason with the id ` + "`input`" + `. Imports warn about the code. ` + "`risknet institution code close`" + ` declares the directory complete. From then on, imports reject a record with an unknown code, and suggest the closest known code.
- **A retired name** (` + "`risknet institution code retire`" + `) is still looked up for five years, because listings can last that long. Imports warn about it. Retiring the first code retires the whole institution. If the directory was declared complete, imports then reject the institution's identifiers.
- The directory does not reveal the pseudonyms (reporter ids) under which institutions report.
`)
}

func writeNonIdentifying(page *strings.Builder) {
	page.WriteString(`
## Placeholders and shared values

Some values are shared by many unrelated people, so a listing would affect them all. Imports and ` + "`risknet override put`" + ` reject these values, and also IP ranges wider than /16 (IPv6: /32), unless you add ` + "`--anybody`" + `. Even then, a listing of such a value affects checks only if the hub reported it. An exception added with ` + "`risknet override put --anybody`" + ` does apply, but only on your own nodes.

| the value | 中文 | example | what to do |
|---|---|---|---|
`)
	examplesByReason := map[NonIdentifyingReason][]string{MailProvider: {"`qq.com`"}}
	for _, doc := range kindDocs {
		for _, value := range doc.placeholders {
			s, _ := Normalise(doc.kind, value)
			if reason := WhyNonIdentifying(s); len(examplesByReason[reason]) < 5 {
				examplesByReason[reason] = append(examplesByReason[reason], fmt.Sprintf("%s `%s`", doc.kind, value))
			}
		}
	}
	for reason := Placeholder; reason < numReasons; reason++ {
		fmt.Fprintf(page, "| %s | %s | %s | %s |\n", reason, reason.Chinese(), strings.Join(examplesByReason[reason], ", "), reason.Suggestion())
	}
	fmt.Fprintf(page, "\n**Placeholder words** for a missing value (case-insensitive): %s. The following words are placeholders too, except as the name of a person or company: %s. Numbers are placeholders if they are all zeros, repeat one digit %d times or more, or were masked with `*` or `x` (`6222****1234`) or rounded by a spreadsheet (`6.22202E+18`). So are merchants, terminals and stores whose acquirer is `null`, and the mailboxes %s at a public provider.\n", codeList(alwaysPlaceholders), codeList(placeholdersExceptInNames), minRepeatedDigits, codeList(nullMailboxes))
	fmt.Fprintf(page, "\n**Public mail providers**: %s.\n", strings.Join(slices.Sorted(maps.Keys(mailProviders)), ", "))
	page.WriteString("\nPublic suffixes come from [publicsuffix.org](https://publicsuffix.org).\n")
}

func codeList(words map[string]bool) string {
	return "`" + strings.Join(slices.Sorted(maps.Keys(words)), "` `") + "`"
}

func TestIdentifiersPageExamples(t *testing.T) {
	documentedKinds := map[risk.Kind]bool{}
	for _, doc := range kindDocs {
		documentedKinds[doc.kind] = true
		for _, e := range doc.examples {
			if s, err := Normalise(doc.kind, e.written); s.Value != e.normal || (err != nil) != (e.normal == "") {
				t.Errorf("%s: the normal form of %q is %q, %v; the page has %q", doc.kind, e.written, s.Value, err, e.normal)
			}
		}
		for _, value := range doc.placeholders {
			if s, err := Normalise(doc.kind, value); err != nil || WhyNonIdentifying(s) == Identifying {
				t.Errorf("%s: the page lists %q as a placeholder, but it is not (error: %v)", doc.kind, value, err)
			}
		}
	}
	for _, kind := range risk.AllKinds() {
		if !documentedKinds[kind] {
			t.Errorf("the page does not document kind %s", kind)
		}
	}
}
