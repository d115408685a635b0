package audit

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"syscall"
)

// unreachableError means that a request to a node failed without an answer.
type unreachableError struct {
	address     string
	fromProfile bool // the address is the profile's http setting
	err         error
}

func (e *unreachableError) Unwrap() error { return e.err }

func (e *unreachableError) Error() string {
	cause, _ := connectionCause(e.err)
	if e.fromProfile {
		return fmt.Sprintf("the profile's node at %s cannot be reached (%s); check that it is running, and that \"http\" in the profile is its address", e.address, cause)
	}
	return fmt.Sprintf("%s cannot be reached (%s)", e.address, cause)
}

// Chinese returns the Chinese text of the error.
func (e *unreachableError) Chinese() string {
	_, cause := connectionCause(e.err)
	if e.fromProfile {
		return fmt.Sprintf("无法连接配置文件中的节点 %s（%s）：请确认节点正在运行，且配置文件中的 http 是该节点的地址", e.address, cause)
	}
	return fmt.Sprintf("无法连接 %s（%s）", e.address, cause)
}

// explainConnectionError rewords the error of a failed request. It does not change the error if ctx
// is done, because the node is not the cause then.
func (l *Log) explainConnectionError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return &unreachableError{l.address, l.keyFromProfile, err}
}

// connectionCause returns the cause of a failed request in a few words. The console's verification
// page recognises "connection refused", "connection reset", "no such host" and "no route to host".
func connectionCause(err error) (english, chinese string) {
	dnsErr, isDNSError := errors.AsType[*net.DNSError](err)
	netErr, isNetError := errors.AsType[net.Error](err)
	_, isNotTLS := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case isDNSError && dnsErr.IsNotFound:
		return "no such host", "域名不存在"
	case isDNSError:
		return "the host name could not be looked up", "域名解析失败"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused", "连接被拒绝"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "no route to host", "网络不通"
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "connection reset or closed", "连接被断开"
	case isNetError && netErr.Timeout():
		return "no answer in time", "应答超时"
	case isNotTLS, errors.Is(err, http.ErrSchemeMismatch):
		return "the service at that address does not use TLS", "该地址上的服务未使用 TLS"
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err // without the method and the URL
	}
	return err.Error(), err.Error()
}
