package token_test

import (
	"testing"

	"github.com/risknet/risknet/risk/token"
)

func TestIsMissing(t *testing.T) {
	for _, text := range []string{"null", "NULL", "(null)", "[NULL]", "<null>", `"null"`, "N/A", "n/a", "#N/A", "NA", "NaN", "nil", "None", `\N`, "-", "--", "———", "－", "/", "／", "//", "?", "…",
		"无", "暂无", "空", "(空)", "（空）", "【无】", " 未知 ", "不详", "( null )", "Undefined"} {
		if !token.IsMissing(text) || !token.IsMissingNumber(text) {
			t.Errorf("%q does not count as a missing value", text)
		}
	}
	for _, text := range []string{"", " ", "0", "00", "1", "-1", "无锡", "无锡分行", "空调", "Nullable-7", "NULL-7", "A/B", "no", "()", "同上", "合计", "一", "a", "x", "/1", "N/A-1", "Nancy", "无人机店"} {
		if token.IsMissing(text) {
			t.Errorf("%q counts as a missing value", text)
		}
	}
	for text, isMissing := range map[string]bool{"0": true, "000000000000": true, "0000-0000": true, " 0 ": true, "": false, "10": false, "0102/0": false, "T-0": false} {
		if got := token.IsMissingNumber(text); got != isMissing {
			t.Errorf("IsMissingNumber(%q) = %v", text, got)
		}
	}
}
