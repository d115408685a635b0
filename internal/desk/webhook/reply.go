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

var (
	// resultFields are the JSON fields, in lower case, in which chats and relays report the result.
	resultFields = []string{"errcode", "code", "statuscode", "ok", "success"}
	// confirmations are the results, in lower case, that mean success. A relay may repeat the HTTP status.
	confirmations = []string{"", "0", "200", "ok", "success", "true"}
)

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
	var object map[string]any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&object) == nil && len(object) == 0 {
		return nil
	}
	fields := map[string]string{}
	for name, value := range object {
		if value != nil && value != "" {
			fields[strings.ToLower(name)] = strings.ToLower(fmt.Sprint(value))
		}
	}
	for _, name := range resultFields {
		if result, isPresent := fields[name]; isPresent {
			results = append(results, result)
		}
	}
	if len(results) > 0 {
		return results
	}
	// Beside a code, "status" may describe something else, such as the state of a queue.
	return []string{cmp.Or(fields["status"], strings.ToLower(strings.Trim(string(body), `"`)))}
}
