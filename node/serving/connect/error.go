package connect

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/risknet/risknet/api/rpcerror"
)

// errorMessage is the JSON body of a Connect error.
type errorMessage struct {
	Code    string        `json:"code"`
	Message string        `json:"message,omitempty"`
	Details []errorDetail `json:"details,omitempty"`
}

type errorDetail struct {
	Type  string          `json:"type"`
	Value string          `json:"value"`
	Debug json.RawMessage `json:"debug,omitempty"` // Value as readable JSON
}

// connectCodes maps gRPC codes to Connect names and HTTP statuses.
var connectCodes = map[codes.Code]struct {
	name string
	http int
}{
	codes.Canceled: {"canceled", 499}, codes.Unknown: {"unknown", 500}, codes.InvalidArgument: {"invalid_argument", 400},
	codes.DeadlineExceeded: {"deadline_exceeded", 504}, codes.NotFound: {"not_found", 404}, codes.AlreadyExists: {"already_exists", 409},
	codes.PermissionDenied: {"permission_denied", 403}, codes.ResourceExhausted: {"resource_exhausted", 429},
	codes.FailedPrecondition: {"failed_precondition", 400}, codes.Aborted: {"aborted", 409}, codes.OutOfRange: {"out_of_range", 400},
	codes.Unimplemented: {"unimplemented", 501}, codes.Internal: {"internal", 500}, codes.Unavailable: {"unavailable", 503},
	codes.DataLoss: {"data_loss", 500}, codes.Unauthenticated: {"unauthenticated", 401},
}

func httpStatus(code codes.Code) int {
	if entry, ok := connectCodes[code]; ok {
		return entry.http
	}
	return http.StatusInternalServerError
}

func writeError(w http.ResponseWriter, httpCode int, st *status.Status) {
	writeErrorBody(w, httpCode, encodeError(st))
}

func writeErrorBody(w http.ResponseWriter, httpCode int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(httpCode)
	_, _ = w.Write(body)
}

// encodedError is a status with its JSON.
type encodedError struct {
	status *status.Status
	body   []byte
}

// writeCallError reuses the JSON of the last refusal. An overloaded node returns the same status again and again, and
// encoding it would cost as much as a check.
func (h *Handler) writeCallError(w http.ResponseWriter, st *status.Status) {
	last := h.lastRefusal.Load()
	if last == nil || last.status != st {
		last = &encodedError{st, encodeError(st)}
		if st.Code() == codes.ResourceExhausted {
			h.lastRefusal.Store(last)
		}
	}
	writeErrorBody(w, httpStatus(st.Code()), last.body)
}

func encodeError(st *status.Status) []byte {
	body := errorMessage{Code: connectCodes[st.Code()].name, Message: rpcerror.Redact(st.Message())}
	if body.Code == "" {
		body.Code = connectCodes[codes.Unknown].name
	}
	for _, detail := range st.Proto().GetDetails() {
		d := errorDetail{Type: detail.TypeUrl[strings.LastIndexByte(detail.TypeUrl, '/')+1:], Value: base64.RawStdEncoding.EncodeToString(detail.Value)}
		if message, err := detail.UnmarshalNew(); err == nil {
			d.Debug, _ = protojson.Marshal(message) // optional, so errors are ignored
		}
		body.Details = append(body.Details, d)
	}
	var encoded bytes.Buffer
	encoder := json.NewEncoder(&encoded)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(body)
	return encoded.Bytes()
}
