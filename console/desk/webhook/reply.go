package webhook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"github.com/risknet/risknet/internal/problem"
)

const maxReplySize = 64 << 10

// reply lists the JSON fields in which chats and relays report the result. They match in any letter case.
type reply struct {
	Errcode    any `json:"errcode"` // WeCom and DingTalk
	Code       any `json:"code"`    // Feishu
	StatusCode any `json:"statuscode"`
	Status     any `json:"status"`
	OK         any `json:"ok"`
	Success    any `json:"success"`
	Result     any `json:"result"`
	Msg        any `json:"msg"`
	Message    any `json:"message"`
	Error      any `json:"error"`
}

// These patterns match texts in lower case.
var (
	htmlPage    = regexp.MustCompile(`^[^{\[]*<(!doctype html|html)[\s>]|^<(!--|(head|body|meta|title|script|iframe|center|div|h1|p|br)[\s>])`)
	successWord = regexp.MustCompile(`^(true|ok|success(ful)?|(发送|操作|请求|处理)?成功)[.!。！]?$`)
	failureWord = regexp.MustCompile(`^(false|error|fail(ed|ure)?|invalid|forbidden|unauthorized|rejected|(access )?denied)($|[ :_.,!])|^\p{Han}*失败($|[ :,.!：，。！])`)
	noErrorWord = regexp.MustCompile(`^(0*|none|null|no[ _]error|无)$`)
)

// refusalOf returns an error if the response is an explicit failure or an HTML page. The status is not enough, because
// chats and web filters also reject messages with the status 200. Any other response counts as delivered, because each
// relay has its own format. No error quotes the body, which may repeat the secret address.
func refusalOf(response *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReplySize))
	if err != nil {
		return errNoAnswer
	}
	body = bytes.ToLower(bytes.Trim(body, "\ufeff \t\r\n\""))
	var fields reply
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if err := decoder.Decode(&fields); err != nil {
		fields.Result = string(body)
	}
	switch code := fields.errorCode(); {
	case response.StatusCode/100 != 2 || code != 0:
		return problem.Errorf("webhook: rejected the message with status %d and code %d; check webhook.body and the bot's settings", response.StatusCode, code)
	case htmlPage.Match(body) || fields.saysFailure():
		return problem.Errorf("webhook: the response does not confirm delivery; check the address in webhook.url_file, and whether a proxy or the chat blocks this machine")
	}
	return nil
}

// errorCode returns the number with which a reply reports a failure, or 0.
func (r *reply) errorCode() int64 {
	if code := errorNumber(r.Errcode); code != 0 {
		return code
	}
	if anyMatches(successWord, r.OK, r.Success, r.Status, r.Result, r.Msg, r.Message) {
		return 0 // some relays use a code such as 1 or 10000 for success
	}
	status := errorNumber(r.Status)
	if status > 0 && status < http.StatusBadRequest {
		status = 0 // such as the state of a queue
	}
	return cmp.Or(errorNumber(r.Code), errorNumber(r.StatusCode), status)
}

// errorNumber returns 0 if the value is no number, or repeats a successful HTTP status.
func errorNumber(value any) int64 {
	number, err := strconv.ParseInt(fmt.Sprint(value), 10, 64)
	if err != nil || number/100 == 2 {
		return 0
	}
	return number
}

func (r *reply) saysFailure() bool {
	return isError(r.Error) || anyMatches(failureWord, r.Errcode, r.Code, r.OK, r.Success, r.Status, r.Result, r.Msg, r.Message)
}

// isError reports whether the field "error" describes one. Some relays always send the field.
func isError(value any) bool {
	switch value := value.(type) {
	case bool:
		return value
	case string:
		return !noErrorWord.MatchString(value) && !successWord.MatchString(value)
	case []any:
		return slices.ContainsFunc(value, isError)
	case map[string]any:
		return isError(value["code"]) || isError(value["message"])
	}
	return errorNumber(value) != 0
}

func anyMatches(pattern *regexp.Regexp, values ...any) bool {
	return slices.ContainsFunc(values, func(value any) bool { return pattern.MatchString(fmt.Sprint(value)) })
}
