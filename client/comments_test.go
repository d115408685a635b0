package client

import "testing"

func TestRuleSetCommentsAreMasked(t *testing.T) {
	for source, want := range map[string]string{
		"# ask 13800138000\nname: x\n":                         "# ask 13*******00\nname: x\n",
		"name: x # don't call 13800138000\n":                   "name: x # don't call 13*******00\n",
		"en: don't # 13800138000\n":                            "en: don't # 13*******00\n",
		"when: payer.phone == \"13800138000\"\n":               "when: payer.phone == \"13800138000\"\n",
		"reason: {en: \"call # 13800138000\", zh: \"致电\"}\r\n": "reason: {en: \"call # 13800138000\", zh: \"致电\"}\r\n",
	} {
		if got := string(MaskComments([]byte(source))); got != want {
			t.Errorf("%q is masked as %q", source, got)
		}
	}
}
