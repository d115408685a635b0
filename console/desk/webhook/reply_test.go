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

func TestResponseWithoutAFailureCountsAsDelivered(t *testing.T) {
	for _, body := range []string{
		"", "\r\n", "ok", "OK\n", `"ok"`, "success", "{}",
		`{"errcode":0,"errmsg":"ok"}`, "\ufeff" + `{"errCode":0}`, `{"StatusCode":0,"code":0,"data":{},"msg":"success"}`,
		`{"code":200}`, `{"code":"200"}`, `{"code":"0","errcode":null}`, `{"code":0,"status":"queued"}`,
		`{"ok":true}`, `{"success":true}`, `{"status":"ok"}`, `{"status":200}`,
		`{"code":"0000","msg":"成功"}`, `{"retCode":"000000"}`, `{"status":"queued"}`, `{"id":"17"}`, "1", "Accepted", "[17]",
		`{"code":"AAAAAAA"}`, `{"code":202}`, `{"status":1}`, `{"code":10000,"msg":"Success"}`, `{"code":1,"success":true}`,
		`{"error":null}`, `{"error":false}`, `{"error":"0"}`, `{"error":{"code":0}}`, `{"echo":"<html>"}`,
		`{"code":0,"error":"none"}`, `{"ok":true,"error":"no error"}`, `{"error":[]}`, `{"code":0,"msg":"发送完成，1条成功，0条失败"}`,
		`<?xml version="1.0"?><response><head><code>0</code></head><body></body></response>`,
	} {
		if err := refusalOfBody(http.StatusOK, body); err != nil {
			t.Errorf("%q: got %v", body, err)
		}
	}
}

func TestHTMLOrAnExplicitFailureQuotesOnlyTheCode(t *testing.T) {
	const unconfirmed = "does not confirm delivery"
	for body, want := range map[string]string{
		`{"errcode":45009,"errmsg":"SECRET"}`:                   "code 45009",
		`{"errcode":-1,"code":1}`:                               "code -1",
		`{"errcode":0,"code":19024}`:                            "code 19024",
		`{"code":"500","msg":"failed"}`:                         "code 500",
		`{"status":1111,"wait":5,"punish":"deny"}`:              "code 1111",
		`{"errcode":310000,"errmsg":"keywords not in content"}`: "code 310000",
		`{"code":9499,"msg":"Bad Request","data":{}}`:           "code 9499",
		`{"code":"FAIL","msg":"SECRET"}`:                        unconfirmed,
		`{"ok":false}`:                                          unconfirmed,
		`{"status":"error"}`:                                    unconfirmed,
		`{"retCode":"9999","msg":"发送失败"}`:                       unconfirmed,
		`{"error":{"message":"SECRET"}}`:                        unconfirmed,
		`{"code":200,"success":false}`:                          unconfirmed,
		`{"code":"","error":"SECRET"}`:                          unconfirmed,
		`<?xml version="1.0"?><HTML lang="en">`:                 unconfirmed,
		`<script>location="/login"</script>`:                    unconfirmed,
		`<!DOCTYPE html><body>/send?key=SECRET</body>`:          unconfirmed,
		`{"status":"发送失败：令牌无效"}`:                                unconfirmed,
		`{"error":["SECRET"]}`:                                  unconfirmed,
		"Access denied":                                         unconfirmed,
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

func FuzzErrorStatusIsAFailureWithAnyBody(f *testing.F) {
	f.Add(`{"code":0,"error":{"code":[]}}`)
	f.Fuzz(func(t *testing.T, body string) {
		_ = refusalOfBody(http.StatusOK, body) // must not panic
		if refusalOfBody(http.StatusBadGateway, body) == nil {
			t.Errorf("%q counts as delivered", body)
		}
	})
}
