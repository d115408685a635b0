package webhook

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func refusalOfBody(status int, body string) error {
	return refusalOf(&http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))})
}

func TestConfirmedMessageCountsAsDelivered(t *testing.T) {
	for _, body := range []string{
		"", "\r\n", "ok", "OK\n", `"ok"`, "success", "{}",
		`{"errcode":0,"errmsg":"ok"}`, "\ufeff" + `{"errCode":0}`, `{"StatusCode":0,"code":0,"data":{},"msg":"success"}`,
		`{"code":200}`, `{"code":"200"}`, `{"code":"0","errcode":null}`, `{"code":0,"status":"queued"}`,
		`{"ok":true}`, `{"success":true}`, `{"status":"ok"}`, `{"status":200}`,
	} {
		if err := refusalOfBody(http.StatusOK, body); err != nil {
			t.Errorf("%q: got %v", body, err)
		}
	}
}

func TestAnyOtherResponseIsAFailureThatQuotesOnlyTheCode(t *testing.T) {
	const unconfirmed = "does not confirm delivery"
	for body, want := range map[string]string{
		`{"errcode":45009,"errmsg":"SECRET"}`:          "code 45009",
		`{"errcode":-1,"code":1}`:                      "code -1",
		`{"errcode":0,"code":19024}`:                   "code 19024",
		`{"code":"500","msg":"failed"}`:                "code 500",
		`{"status":1111,"wait":5,"punish":"deny"}`:     "code 1111",
		`{"code":"SECRET"}`:                            unconfirmed,
		`{"code":200,"success":false}`:                 unconfirmed,
		`{"code":"","error":"SECRET"}`:                 unconfirmed,
		`{"errcode":0`:                                 unconfirmed,
		`<!DOCTYPE html><body>/send?key=SECRET</body>`: unconfirmed,
		"Access denied":                                unconfirmed,
	} {
		err := refusalOfBody(http.StatusOK, body)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(strings.ToUpper(err.Error()), "SECRET") {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
	if refusalOfBody(http.StatusFound, "ok") == nil {
		t.Error("a redirect counts as delivered")
	}
}
