package serving

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
)

// maxBatch is the maximum number of checks in one message.
const maxBatch = 1024

// ServerOptions returns the options that a gRPC server needs to answer checks.
func (s *Service) ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.InTapHandle(s.AdmitCall), grpc.ForceServerCodecV2(apiv1.Codec{})}
}

// AdmitCall is called when the headers of a gRPC call have arrived. It rejects a check if the node
// is overloaded.
func (s *Service) AdmitCall(ctx context.Context, call *tap.Info) (context.Context, error) {
	return s.shedder.arrive(ctx, call)
}

// Register adds the service to a gRPC server.
func (s *Service) Register(server grpc.ServiceRegistrar) { server.RegisterService(checksDesc, s) }

// checksDesc is the generated service description with two methods replaced. The replacements avoid
// the slow generated decoder; see decodedRequest.
var checksDesc = func() *grpc.ServiceDesc {
	desc := apiv1.Checks_ServiceDesc
	desc.Methods = []grpc.MethodDesc{
		rawMethod("Check", apiv1.Checks_Check_FullMethodName, (*Service).check),
		rawMethod("CheckBatch", apiv1.Checks_CheckBatch_FullMethodName, (*Service).checkBatch),
	}
	return &desc
}()

// rawMethod is like a generated method handler, but passes the request to handler without decoding
// it.
func rawMethod(name, fullName string, handler func(*Service, context.Context, []byte) (any, error)) grpc.MethodDesc {
	return grpc.MethodDesc{MethodName: name, Handler: func(srv any, ctx context.Context, decode func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
		if err := srv.(*Service).shedder.start(ctx); err != nil {
			return nil, err
		}
		request := &wire.RawRequest{}
		defer request.Free()
		if err := decode(request); err != nil {
			return nil, err
		}
		handle := func(ctx context.Context, _ any) (any, error) {
			return handler(srv.(*Service), ctx, request.Data)
		}
		if interceptor == nil {
			return handle(ctx, request)
		}
		return interceptor(ctx, request, &grpc.UnaryServerInfo{Server: srv, FullMethod: fullName}, handle)
	}}
}

// check answers a CheckRequest.
func (s *Service) check(ctx context.Context, request []byte) (any, error) {
	scratch := s.takeScratch(s.config.CallerOf(ctx))
	defer s.releaseScratch(scratch)
	started := s.shedder.clock()
	if err := s.shedder.requireCaller(ctx, started); err != nil {
		return nil, err
	}
	scratch.recorderState.TraceID = traceID(ctx)
	response := &reply{}
	if err := s.answer(ctx, scratch, request, response); err != nil {
		return nil, s.metrics.countError(err)
	}
	s.metrics.observeLatency(time.Duration(s.shedder.clock()-started), 1)
	return &response.message, nil
}

// checkBatch answers a CheckBatchRequest.
func (s *Service) checkBatch(ctx context.Context, request []byte) (any, error) {
	response := &wire.RawResponse{}
	_, err := s.Batch(ctx, request, s.config.CallerOf(ctx), response)
	return response, err
}

// CheckStream answers each batch of checks that arrives on the stream.
func (s *Service) CheckStream(stream grpc.BidiStreamingServer[apiv1.CheckBatchRequest, apiv1.CheckBatchResponse]) error {
	return s.answerStream(stream)
}

// Batch answers the checks of a CheckBatchRequest and returns the count. An invalid or forbidden
// check gets an error as its answer, without affecting the others. The whole batch fails if ctx is
// done or if the node cannot answer, for example because its ledger is shorter than a check's
// min_size.
func (s *Service) Batch(ctx context.Context, request []byte, caller identity.Identity, response *wire.RawResponse) (count int, err error) {
	scratch := s.takeScratch(caller)
	defer s.releaseScratch(scratch)
	started := s.shedder.clock()
	if err := s.shedder.requireCaller(ctx, started); err != nil {
		return 0, err
	}
	scratch.query.File = &scratch.batchRows
	if count, err = s.answerBatch(ctx, scratch, request, nil, response); err == nil {
		s.metrics.observeLatency(time.Duration(s.shedder.clock()-started), count)
	}
	return count, err
}

// answerBatch implements Batch. If shortener is not nil, it writes short answers; see
// [apiv1.ShortAnswersHeader].
func (s *Service) answerBatch(ctx context.Context, scratch *checkScratch, request []byte, shortener *answerShortener, response *wire.RawResponse) (count int, err error) {
	response.Data = response.Data[:0]
	fields := fieldReader{messageName: "CheckBatchRequest", rest: request}
	for fields.next() {
		if fields.number != 1 {
			fields.failUnknownField()
			break
		}
		if count++; count > maxBatch {
			return count, s.metrics.countError(errTooManyChecks)
		}
		if count%cancellationPollInterval == 0 && ctx.Err() != nil {
			s.shedder.expired.Inc()
			return count, status.FromContextError(ctx.Err()).Err()
		}
		encodedCheck := fields.bytes()
		if fields.err != nil {
			break
		}
		if err := s.answer(ctx, scratch, encodedCheck, &scratch.reply); err != nil {
			_ = s.metrics.countError(err)
			if !concernsOneCheck(err) {
				return count, err
			}
			failure := status.Convert(err)
			scratch.reply.message.Reset()
			scratch.reply.message.Error, scratch.reply.message.ErrorCode = rpcerror.Redact(failure.Message()), uint32(failure.Code())
		} else if shortener != nil {
			shortener.shorten(&scratch.reply)
		}
		response.Add(&scratch.reply.message)
	}
	if fields.err != nil {
		return count, s.metrics.countError(rpcerror.From(fields.err, problem.Invalid))
	}
	return count, nil
}

// concernsOneCheck reports whether err affects only one check of a batch.
func concernsOneCheck(err error) bool {
	code := status.Code(err)
	return code == codes.InvalidArgument || code == codes.PermissionDenied
}
