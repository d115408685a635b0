package console

import (
	"strings"
	"testing"
)

func TestAuditPageShowsItsOwnErrorsInChinese(t *testing.T) {
	if got := (locale{chinese: true}).auditErrorView(errNotAuditor).Text; !strings.Contains(got, "成员机构的配置文件") {
		t.Errorf("got %q, want the Chinese text of the error", got)
	}
}
