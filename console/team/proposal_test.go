package team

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
	} {
		if got := MaskIdentifiers(c.text, c.identifiers...); got != c.want {
			t.Errorf("%q with %q: got %q, want %q", c.text, c.identifiers, got, c.want)
		}
	}
}
