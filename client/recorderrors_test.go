package client

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

func TestEachRecordErrorHasChineseText(t *testing.T) {
	for _, c := range []struct{ field, text, want string }{
		{"phone", "10012345", "手机号：缺少国家代码，请按 +86 138 0013 8000 填写；仅 11 位中国手机号可省略"},
		{"ip", "10.0.0.6", "IP 地址：是内部网络地址，请填写公网地址"},
		{"expires", "1m", "到期时间：\"1m\" 可能是月，也可能是分钟，请按 1个月 或 30d 填写"},
		{"level", "9", "风险等级：\"9\" 不是 1 至 3 的整数：1 为高，2 为中，3 为低"},
		{"advice", "none", "建议措施：\"none\" 无法识别，请使用：allow, observe, step_up, limit, delay_settlement, hold_funds, deny"},
	} {
		report := NewReport(0, time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC))
		err := report.Set(c.field, c.text)
		if err == nil {
			_, err = report.subject()
		}
		if got := problem.Chinese(err); got != c.want {
			t.Errorf("%s %s: %v: got Chinese text %q, want %q", c.field, c.text, err, got, c.want)
		}
	}
	if _, err := ParseAmountUnit("pounds"); problem.Chinese(err) == "" {
		t.Errorf("%v has no Chinese text", err)
	}
}
