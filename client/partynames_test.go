package client_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

// sdnRecord returns a fictitious record of sdn.csv, the US Treasury's sanctions list.
func sdnRecord(name, partyType, remarks string) string {
	return fmt.Sprintf("7,%q,%s,\"TEST\",-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,-0- ,%q\n", name, partyType, remarks)
}

// listedValues parses a sanctions list and returns its identifiers, separated by "|". Watch-list
// entries are in parentheses.
func listedValues(t *testing.T, format client.Format, text string) string {
	t.Helper()
	rows, err := sanctionsListRows(t, format, text)
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range rows {
		if strings.Contains(row, "! ") {
			continue
		}
		_, value, _ := strings.Cut(row, "=")
		value, rest, _ := strings.Cut(value, " reference=")
		if value = strings.TrimPrefix(value, "name/"); strings.Contains(rest, "list=watch advice=observe") {
			value = "(" + value + ")"
		}
		rows[i] = value
	}
	return strings.Join(rows, "|")
}

func TestOFACNames(t *testing.T) {
	for _, c := range []struct{ name, partyType, aliases, want string }{
		{"EXAMPLE, Testa", "individual", "a.k.a. 'SAMPLE, Nik'; alt. a.k.a. 'NIK'.", "Testa EXAMPLE|(Nik SAMPLE)"},
		{"EXAMPLE, Testa (Tea)", "individual", "", "Testa (Tea) EXAMPLE|Testa EXAMPLE"},
		{"EXAMPLE TRADING", "-0- ", "a.k.a. 'SAMPLE, Nik'; f.k.a. 'ET'; a.k.a. 'EXTRA'.", "EXAMPLE TRADING|(SAMPLE, Nik)"},
		{"EXAMPLE FOUNDATION (KENYA)", "-0- ", "", "EXAMPLE FOUNDATION (KENYA)"},
		{"EXAMPLE SHIPPING (PVT) LTD", "-0- ", "", "EXAMPLE SHIPPING (PVT) LTD"},
		{"EXAMPLE INDUSTRIAL COMPANY (EXICO) LTD", "-0- ", "", "EXAMPLE INDUSTRIAL COMPANY (EXICO) LTD|EXAMPLE INDUSTRIAL COMPANY LTD"},
		{"THE EXAMPLE BANK (EB)", "-0- ", "", "THE EXAMPLE BANK (EB)|THE EXAMPLE BANK"},
		{"EXAMPLE ACADEMY (XXe.018)", "-0- ", "", "EXAMPLE ACADEMY (XXe.018)|EXAMPLE ACADEMY"},
		{"EXAMPLE (", "-0- ", "", "EXAMPLE ("},
		{"示例(香港)有限公司", "-0- ", "", "示例(香港)有限公司"},
		{"Al Example (AE) (مثال (original script); Example Two)", "-0- ", "", "Al Example (AE)|Al Example|مثال|Example Two"},
	} {
		if got := listedValues(t, client.FormatOFAC, sdnRecord(c.name, c.partyType, c.aliases)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestLowQualityUNAliasGoesOnWatchList(t *testing.T) {
	alias := func(quality, name string) string {
		return "<INDIVIDUAL_ALIAS><QUALITY>" + quality + "</QUALITY><ALIAS_NAME>" + name + "</ALIAS_NAME></INDIVIDUAL_ALIAS>"
	}
	text := "<CONSOLIDATED_LIST><INDIVIDUAL><FIRST_NAME>Testa</FIRST_NAME><REFERENCE_NUMBER>1</REFERENCE_NUMBER>" + alias("Good", "Testa Exemplo") + alias("Low", "Abu Testa") +
		alias("Low", "Abu") + alias("Good", "Testo") + alias("Good", "测试甲") + alias("Good", "Testa Jia (测试乙; original script: 测试丙)") +
		"</INDIVIDUAL><ENTITY><FIRST_NAME>Example Bank</FIRST_NAME><ENTITY_ALIAS><QUALITY>a.k.a.</QUALITY><ALIAS_NAME>Exbank</ALIAS_NAME></ENTITY_ALIAS>" +
		"<ENTITY_ALIAS><QUALITY>a.k.a.</QUALITY><ALIAS_NAME>EB</ALIAS_NAME></ENTITY_ALIAS>" +
		"<COMMENTS1>It moves money. SWIFT: EXAMKPPY. International Maritime Organization (IMO) Number: 1234567.</COMMENTS1></ENTITY></CONSOLIDATED_LIST>"
	want := "Testa|Testa Exemplo|(Abu Testa)|测试甲|Testa Jia|测试乙|测试丙|Example Bank|Exbank|KP/BIC/EXAMKPPY|GB/IMO/1234567"
	if got := listedValues(t, client.FormatUN, text); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestDelistedUNRecordIsNotListed(t *testing.T) {
	text := `<CONSOLIDATED_LIST><INDIVIDUAL><FIRST_NAME>Testa</FIRST_NAME><SECOND_NAME>Example</SECOND_NAME><DELISTED_ON>2020-01-01T00:00:00</DELISTED_ON></INDIVIDUAL></CONSOLIDATED_LIST>`
	if got := importText(t, newNetwork(t), 0, text, client.RowOptions{Format: client.FormatUN}); got.err != nil || got.Ended != 1 || got.Accepted != 0 {
		t.Errorf("%s, %d ended (%v) %v", got.counts(), got.Ended, got.err, got.rejects)
	}
}

func TestOFACAliasFile(t *testing.T) {
	sdn, alt := fixture(t, "sdn.csv"), fixture(t, "alt.csv")
	want := []string{
		"1 person=name/Nik SAMPLE reference=2",
		"3 company=name/EXWEB reference=3",
		"6 9: NOBODY, Known! sdn.csv has no record 9; fetch both files on the same day",
	}
	for name, text := range map[string]string{"aliases after the records": sdn + "\n\x1a\n" + alt, "aliases before the records": alt + "\n\x1a\n" + sdn, "files joined by cat": sdn + "\x1a" + alt} {
		rows, err := sanctionsListRows(t, client.FormatOFAC, text)
		withoutAliases, _ := sanctionsListRows(t, client.FormatOFAC, sdn)
		rows = slices.DeleteFunc(rows, func(row string) bool { return slices.Contains(withoutAliases, row) })
		if err != nil || !reflect.DeepEqual(rows, want) {
			t.Errorf("%s: got\n%s\n(%v), want\n%s", name, strings.Join(rows, "\n"), err, strings.Join(want, "\n"))
		}
	}
	if _, err := sanctionsListRows(t, client.FormatOFAC, alt); err == nil || !strings.Contains(err.Error(), "no main records (sdn.csv); import both files together") {
		t.Errorf("alias file alone: got %v, want an error", err)
	}
}

func TestImportReportsOmittedIdentifiers(t *testing.T) {
	report := client.NewReport(0, time.Now())
	rows, err := report.OpenRows(strings.NewReader(fixture(t, "sdn.csv")+"\n\x1a\n"+fixture(t, "alt.csv")+sdnRecord("EXAMPLE", "-0- ", "Lucky Number 7.")), time.Time{},
		client.RowOptions{Format: client.FormatOFAC})
	for err == nil {
		_, err = rows.Next()
	}
	want := map[string]int{"ships and aircraft, because there is no kind of identifier for them": 2, "aliases of one word, which many people have": 1,
		"aliases of up to three letters, which could match many names": 1, "document numbers of an unknown type": 1}
	if got := rows.SkippedByReason(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOFACRegistrationNumbers(t *testing.T) {
	for _, c := range []struct{ partyType, remarks, want string }{
		{"-0- ", "Unified Social Credit Code (USCC) 91350100M000100Y43 (China)", "91350100M000100Y43"},
		{"-0- ", "Registration Number 91350100M000100Y43 (China)", "91350100M000100Y43"},
		{"-0- ", "Company Number 1234567 (Hong Kong)", "HK/REGISTRATION/1234567"},
		{"-0- ", "UK Company Number 01234567", "GB/REGISTRATION/01234567"},
		{"-0- ", "Registration ID HRB 1234 (Germany); Registration ID 99", "DE/REGISTRATION/HRB 1234|DE/REGISTRATION/99"},
		{"-0- ", "SWIFT/BIC EXAMCNBJ", "CN/BIC/EXAMCNBJ"},
		{"-0- ", "D-U-N-S Number 12-345-6789", "US/DUNS/12-345-6789"},
		{"-0- ", "Tax ID No. 7701000000 (Russia)", "RU/TAX-ID/7701000000"},
		{"-0- ", "R.F.C. EXA-771110-HQ1", "MX/TAX-ID/EXA-771110-HQ1"},
		{"-0- ", "NIT # 800000000-7 (Colombia)", "CO/TAX-ID/800000000-7"},
		{"-0- ", "Legal Entity Number 213800ABCDEFGHIJKL12", "CH/LEI/213800ABCDEFGHIJKL12"},
		{"-0- ", "Trade License No. 1234 (United Arab Emirates) issued 01 Jan 2001", "AE/LICENCE/1234"},
		{"-0- ", "Identification Number IMO 1234567", "GB/IMO/1234567"},
		{"-0- ", "Organization Established Date 01 Jan 2001; Executive Order 13662 Directive Determination", ""},
		{"individual", "Passport E12345678 (China) issued 03 Nov 2015 expires 02 Nov 2025", "CN/PASSPORT/E12345678"},
		{"individual", "citizen Iran; Passport A1234567; National ID No. 123-456789-0 (Iran)", "IR/PASSPORT/A1234567|IR/ID/123-456789-0"},
		{"individual", "Tax ID No. 0268-E (Spain); R.F.C. EXAT700101", "ES/TAX-ID/0268-E|MX/TAX-ID/EXAT700101"},
		{"individual", "D.N.I. 78.865.88 (Spain)", "ES/ID/78.865.88|ES/ID/7886588"},
		{"individual", "Kenyan ID No. 1234; National ID No. NIC: 12-34 (Pakistan)", "KE/ID/1234|PK/ID/12-34"},
		{"individual", "National ID No. K123456(7) (Hong Kong); Passport AF12 Colombia", "HK/ID/K1234567|CO/PASSPORT/AF12"},
		{"-0- ", "File Number 7136 (Delaware) (United States); Matricula Mercantil No 1813-1 (Cali); Trade License No. HRA 10; Registration ID 1027700132195",
			"US/REGISTRATION/7136|CO/REGISTRATION/1813-1|DE/LICENCE/HRA 10|RU/REGISTRATION/1027700132195"},
		{"individual", "National ID No. 11010519491231002X; National ID No. 12/EXA(N)010023 (Burma)", "CN/ID/11010519491231002X|MM/ID/12-EXA(N)010023"},
		{"-0- ", "Registration Number 42 (Virgin Islands, British)", "VG/REGISTRATION/42"},
		{"individual", "President since 1979; National Level Prosecutor, 20th District; POB Number 9", ""},
	} {
		got := listedValues(t, client.FormatOFAC, sdnRecord("X Y", c.partyType, c.remarks+"."))
		if got = strings.TrimPrefix(strings.TrimPrefix(got, "X Y"), "|"); got != c.want {
			t.Errorf("%s: got %s, want %s", c.remarks, got, c.want)
		}
	}
}
