package connect

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/jsonwire"
)

// Config holds the components shared with the gRPC server for the same services.
type Config struct {
	Before grpc.UnaryServerInterceptor // interceptor that wraps each method call
	Arrive tap.ServerInHandle          // hook that runs on arrival, before the body is read; may be nil
	Codec  encoding.CodecV2
	// AuthInfo converts TLS state the same way as the gRPC server's credentials.
	AuthInfo func(tls.ConnectionState) credentials.AuthInfo
	// MaxBytes is the maximum size of a request.
	MaxBytes int64
}

// Handler is an http.Handler that serves the registered methods.
type Handler struct {
	config  Config
	methods map[string]*method // by path

	lastRefusal atomic.Pointer[encodedError]
}

type method struct {
	grpc.MethodDesc
	service                   any
	path                      string
	requestType, responseType protoreflect.MessageType
	schema                    *jsonwire.Schema  // of the request; nil unless the method takes checks or outcomes
	encoder                   *jsonwire.Encoder // of the response; nil if schema is nil
}

// New returns an empty Handler. It implements [grpc.ServiceRegistrar].
func New(config Config) *Handler { return &Handler{config: config, methods: map[string]*method{}} }

// RegisterService adds the unary methods of a service. It panics if the service's descriptors are
// not linked into the binary.
func (h *Handler) RegisterService(desc *grpc.ServiceDesc, service any) {
	serviceDesc, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(desc.ServiceName))
	if err != nil {
		panic(fmt.Sprintf("connect: service %s: %v", desc.ServiceName, err))
	}
	for _, m := range desc.Methods {
		methodDesc := serviceDesc.(protoreflect.ServiceDescriptor).Methods().ByName(protoreflect.Name(m.MethodName))
		entry := &method{MethodDesc: m, service: service, path: "/" + desc.ServiceName + "/" + m.MethodName,
			requestType: messageType(methodDesc.Input()), responseType: messageType(methodDesc.Output())}
		if desc.ServiceName == apiv1.Checks_ServiceDesc.ServiceName || entry.path == apiv1.Decisions_ReportOutcomes_FullMethodName {
			entry.schema = jsonwire.NewSchema(methodDesc.Input())
			entry.encoder = jsonwire.NewEncoder(methodDesc.Output())
		}
		h.methods[entry.path] = entry
	}
}

// Paths returns the paths of all methods, sorted.
func (h *Handler) Paths() []string { return slices.Sorted(maps.Keys(h.methods)) }

func messageType(d protoreflect.MessageDescriptor) protoreflect.MessageType {
	t, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
	if err != nil {
		panic(fmt.Sprintf("connect: message %s: %v", d.FullName(), err))
	}
	return t
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m := h.methods[r.URL.Path]
	if m == nil {
		writeError(w, http.StatusNotFound, status.New(codes.Unimplemented, fmt.Sprintf("%s: this path is not a method; see /openapi.json", r.URL.Path)))
		return
	}
	if !isJSON(firstValue(r.Header, "Content-Type")) {
		w.Header().Set("Accept-Post", "application/json")
		writeError(w, http.StatusUnsupportedMediaType, status.New(codes.InvalidArgument, fmt.Sprintf("Content-Type: %q is not supported; send application/json", firstValue(r.Header, "Content-Type"))))
		return
	}
	b := bufferPool.Get().(*buffers)
	defer b.release()
	body, err := h.call(w, r, m, b)
	if err != nil {
		h.writeCallError(w, status.Convert(err))
		return
	}
	w.Header()["Content-Type"] = []string{"application/json"}
	_, _ = w.Write(body)
}

// firstValue is like header.Get, but saves the time to convert a name that is already canonical.
func firstValue(header http.Header, canonicalName string) string {
	if values := header[canonicalName]; len(values) > 0 {
		return values[0]
	}
	return ""
}

func isJSON(contentType string) bool {
	if contentType == "application/json" {
		return true
	}
	mediaType, _, err := mime.ParseMediaType(contentType)
	return err == nil && mediaType == "application/json"
}

func (h *Handler) call(w http.ResponseWriter, r *http.Request, m *method, b *buffers) ([]byte, error) {
	ctx, cancel, err := h.newContext(r)
	if err != nil {
		return nil, err
	}
	defer cancel()
	if h.config.Arrive != nil {
		if ctx, err = h.config.Arrive(ctx, &tap.Info{FullMethodName: m.path}); err != nil {
			return nil, err
		}
	}
	request, err := h.readRequest(w, r, m, b)
	if err != nil {
		return nil, err
	}
	defer request.Free()
	decode := func(dst any) error {
		if err := h.config.Codec.Unmarshal(request, dst); err != nil {
			return fmt.Errorf("request: %w", err)
		}
		return nil
	}
	response, err := m.Handler(m.service, ctx, decode, h.config.Before)
	if err != nil {
		return nil, err
	}
	return h.encodeResponse(m, response, b)
}

// newContext returns a context that carries the caller's certificate and deadline, as gRPC would.
func (h *Handler) newContext(r *http.Request) (context.Context, context.CancelFunc, error) {
	ctx, err := withPerson(h.withPeer(r), r.Header)
	if err != nil {
		return nil, nil, err
	}
	if trace := r.Header["Traceparent"]; trace != nil {
		known, _ := metadata.FromIncomingContext(ctx)
		ctx = metadata.NewIncomingContext(ctx, metadata.Join(known, metadata.MD{"traceparent": trace}))
	}
	if version := firstValue(r.Header, "Connect-Protocol-Version"); version != "" && version != "1" {
		return nil, nil, status.Errorf(codes.InvalidArgument, "Connect-Protocol-Version: %q is not supported; use version 1", version)
	}
	if coding := firstValue(r.Header, "Content-Encoding"); coding != "" && coding != "identity" {
		return nil, nil, status.Errorf(codes.Unimplemented, "Content-Encoding: %q is not supported; send the request uncompressed", coding)
	}
	timeoutHeader := firstValue(r.Header, "Connect-Timeout-Ms")
	if timeoutHeader == "" {
		return ctx, func() {}, nil
	}
	millis, err := strconv.ParseUint(timeoutHeader, 10, 33)
	if err != nil {
		return nil, nil, status.Errorf(codes.InvalidArgument, "Connect-Timeout-Ms: %q is not a number of milliseconds", timeoutHeader)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(millis)*time.Millisecond)
	return ctx, cancel, nil
}

// withPeer returns the context of a request with its caller. A server may have identified the connection already.
func (h *Handler) withPeer(r *http.Request) context.Context {
	if known, ok := peer.FromContext(r.Context()); ok && known.AuthInfo != nil {
		return r.Context()
	}
	p := &peer.Peer{Addr: address(r.RemoteAddr)}
	if r.TLS != nil {
		p.AuthInfo = h.config.AuthInfo(*r.TLS)
	}
	return peer.NewContext(r.Context(), p)
}

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

var _ net.Addr = address("")

// readBody grows the buffer only as the body arrives, so a false length costs no memory.
func (h *Handler) readBody(w http.ResponseWriter, r *http.Request, buffer *bytes.Buffer) ([]byte, error) {
	buffer.Reset()
	_, err := buffer.ReadFrom(http.MaxBytesReader(w, r.Body, h.config.MaxBytes))
	return buffer.Bytes(), err
}

// readRequest reads the JSON request and converts it to the binary form that the gRPC codec
// expects.
func (h *Handler) readRequest(w http.ResponseWriter, r *http.Request, m *method, b *buffers) (mem.BufferSlice, error) {
	body, err := h.readBody(w, r, &b.body)
	if _, isTooLong := errors.AsType[*http.MaxBytesError](err); isTooLong {
		return nil, status.Errorf(codes.InvalidArgument, "request: the body is longer than %d bytes; send smaller requests, or raise the node's limits.message", h.config.MaxBytes)
	}
	if err != nil {
		return nil, status.Errorf(codes.Canceled, "request: %v", err)
	}
	body = bytes.TrimPrefix(body, []byte("\xef\xbb\xbf")) // some editors add a byte order mark
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, status.Error(codes.InvalidArgument, "request: the body is empty; send {} for a message without fields")
	}
	if m.schema != nil { // it converts no amount with a decimal point
		if converted, ok := m.schema.Convert(b.wire[:0], body); ok {
			b.wire, b.request = converted, bytes.Clone(converted)
			return b.requestParts[:], nil
		}
	}
	if err := rejectMajorUnits(m.path, body, m.requestType.Descriptor()); err != nil {
		return nil, err
	}
	message := m.requestType.New().Interface()
	if protojson.Unmarshal(body, message) != nil {
		body = clearPlaceholderTransactionIDs(body)
		if err := protojson.Unmarshal(body, message); err != nil {
			return nil, explainJSONError(body, message.ProtoReflect().Descriptor(), err)
		}
	}
	return h.config.Codec.Marshal(message)
}
