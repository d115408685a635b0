package auditor

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/console/internal/web"
)

func TestAuditPageShowsItsOwnErrorsInChinese(t *testing.T) {
	if got := auditErrorView(web.Locale{Chinese: true}, errNotAuditor).Text; !strings.Contains(got, "成员机构的配置文件") {
		t.Errorf("got %q, want the Chinese text of the error", got)
	}
}
