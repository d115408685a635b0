package client

import (
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// gRPC keeps only the text of a connection's error, so the functions in this file search that text.

// isConnectionFailure reports whether the message of a status comes from gRPC's transport, not from a node.
func isConnectionFailure(message string) bool {
	return strings.HasPrefix(message, "connection error") || strings.HasPrefix(message, "error reading")
}

// connectionCause returns the cause of a failed connection, without the text that gRPC adds.
func connectionCause(message string) i18n.Text {
	message = strings.TrimSuffix(strings.TrimPrefix(message, `connection error: desc = "`), `"`)
	message = strings.TrimPrefix(message, "transport: ")
	for _, other := range []string{"missing selected ALPN property", "first record does not look like a TLS handshake"} {
		if strings.Contains(message, other) {
			return i18n.Textf("the service at that address is not a node's API; `risknet cluster status` shows the addresses")
		}
	}
	if _, cause, ok := strings.Cut(message, ": connect: "); ok { // the text before it repeats the address
		return i18n.Pair("%s", "%s", cause)
	}
	message = strings.TrimPrefix(message, "Error while dialing: ")
	return i18n.Pair("%s", "%s", message)
}

const handshakeFailed = "authentication handshake failed: "

// certificateErrorText extracts one of our certificate errors from a gRPC error message. It returns ""
// for any other error. Certificate errors need an operator, so they are not worth retrying.
func certificateErrorText(message string) string {
	_, desc, _ := strings.Cut(message, "desc = ")
	if unquoted, err := strconv.Unquote(desc); err == nil {
		message = unquoted
	}
	_, text, _ := strings.Cut(message, handshakeFailed)
	if strings.HasPrefix(text, "endpoint: ") || strings.HasPrefix(text, "profile: ") {
		return text
	}
	return ""
}
