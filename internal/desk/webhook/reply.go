package webhook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

const maxReplySize = 64 << 10

// reply has the JSON fields in which chats and relays report the result. They match in any letter case.
type reply struct {
	Errcode    any `json:"errcode"`
	Code       any `json:"code"`
	StatusCode any `json:"statuscode"`
	OK         any `json:"ok"`
	Success    any `json:"success"`
	Status     any `json:"status"`
}

// confirmations are the results, in lower case, that mean success. A relay may repeat the HTTP status.
var confirmations = []string{"", "{}", "null", "0", "200", "ok", "success", "true"}

// refusalOf returns nil only if the response confirms the delivery. The status is not enough, because chats and web
// filters also reject messages with the status 200. No error quotes the body, which may repeat the secret address.
func refusalOf(response *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReplySize))
	if err != nil {
		return errNoAnswer
	}
	failures := slices.DeleteFunc(resultsIn(body), func(result string) bool { return slices.Contains(confirmations, result) })
	var code int64
	for _, failure := range failures {
		if number, err := strconv.ParseInt(failure, 10, 64); err == nil {
			code = cmp.Or(code, number)
		}
	}
	switch {
	case response.StatusCode/100 != 2 || code != 0:
		return problem.Errorf("webhook: rejected the message with status %d and code %d; check webhook.body and the bot's settings", response.StatusCode, code)
	case len(failures) > 0:
		return problem.Errorf("webhook: the response does not confirm delivery; check the address in webhook.url_file, and whether a proxy or the chat blocks this machine")
	}
	return nil
}

// resultsIn returns the values of a body's result fields, in lower case. If there are none, it returns the whole body.
func resultsIn(body []byte) (results []string) {
	body = bytes.Trim(body, "\ufeff \t\r\n")
	var fields reply
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	_ = decoder.Decode(&fields) // any other body has no fields
	for _, value := range []any{fields.Errcode, fields.Code, fields.StatusCode, fields.OK, fields.Success} {
		if text := lowerText(value); text != "" {
			results = append(results, text)
		}
	}
	if len(results) > 0 {
		return results
	}
	// Beside a code, "status" may describe something else, such as the state of a queue.
	return []string{cmp.Or(lowerText(fields.Status), lowerText(strings.Trim(string(body), `"`)))}
}

func lowerText(value any) string {
	if value == nil {
		return ""
	}
	return strings.ToLower(fmt.Sprint(value))
}
