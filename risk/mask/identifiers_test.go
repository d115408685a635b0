package mask

import "testing"

func TestIdentifiersAreMaskedHoweverTheyAreWritten(t *testing.T) {
	for _, c := range []struct {
		text, want  string
		identifiers []string
	}{
		{"商户0102/880001多次套现", "商户***多次套现", []string{"0102/880001"}},
		{"QT-880001", "QT-***", []string{" 0102/880001 "}},
		{"商户８８０００１", "商户***", []string{"0102/880001"}},
		{"paid to 4400 7712 34", "paid to ***", []string{"102/4400771234"}},
		{"K4400771234", "K***", []string{"0102/4400", "102/4400771234"}},
		{"AJ13905710042", "AJ***", []string{"+86 139-0571-0042"}},
		{"passport e12345678", "passport ***", []string{"passport/CN/E12345678"}},
		{"shop_77 again", "*** again", []string{"alipay:shop_77"}},
		{"TM-17, 多次套现", "TM-17, 多次套现", []string{"0102/17", "", "a(b*[c"}},
		{"malware at Evil.example/malware", "malware at ***", []string{"http://evil.example/malware"}},
		{"ANNA of Savannah", "*** of Savannah", []string{"name/Anna"}},
		{"法人张三已失联", "法人***已失联", []string{"name/张三"}},
		{"\xff880001\xff", "\xff***\xff", []string{"0102/880001"}},
	} {
		if got := Identifiers(c.text, c.identifiers...); got != c.want {
			t.Errorf("%q with %q: got %q, want %q", c.text, c.identifiers, got, c.want)
		}
	}
}

func TestOnlyIdentifiersAreMaskedByTheirShape(t *testing.T) {
	for _, text := range []string{
		"Use 5000/day or 20000/week instead", "ticket 88812/A", "20000/24h, 5000/Day, 5000/天, 10000000/month", "file 2026/117 of 2027/01/05",
		"100/200", "see lease.pdf, e.g. page 3.5, listing 41.7, at 12:30:45",
	} {
		if got := Addresses(Merchants(text)); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
	for _, identifier := range []string{
		"0102/990051", "0102/17", "0102/SHOP-A", "48021000/SHOP", "48021000/898440358120123", "4802/M17", "102/4400771234", "０１０２／９９００５１",
		"203.0.113.9", "2001:db8::1", "Bet.Example.com", "https://a.example/b?c=1", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
	} {
		if got := Addresses(Merchants("5000/day at " + identifier + " now")); got != "5000/day at *** now" {
			t.Errorf("%s: got %q", identifier, got)
		}
	}
}

func TestSerialsAreMaskedButAmountsAndDatesStay(t *testing.T) {
	for text, want := range map[string]string{
		"DEV-abcxyz77 was fine": "*** was fine", "no. 550033.": "no. ***.", "商户５５００３３无误": "商户***无误",
		"3f2b8c1e-9d4a-4b7e-a1c2-5e6f7a8b9c0d, oUpF8uMuAJO_M2pxb1Q9zNjWeS6o": "***, ***",
		"200000/day, 120000.50, 300000元, 300000 yuan":                        "200000/day, 120000.50, 300000元, 300000 yuan",
		"case 2026-17, ticket 88812/A, on 2027-01-05, misunderstood":         "case 2026-17, ticket 88812/A, on 2027-01-05, misunderstood",
	} {
		if got := Serials(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
