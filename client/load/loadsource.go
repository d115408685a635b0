package load

import (
	"math/rand/v2"
	"slices"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/benchload"
)

// loadQuestion is an encoded request of a load test.
type loadQuestion struct {
	wire   mem.BufferSlice
	checks int
}

// loadSource returns the next request of one caller.
type loadSource func() *loadQuestion

// sources returns a function that makes the source of a caller. Without l.Customers, all callers repeat a
// pool of questions, which is the same in each run.
func (l Config) sources(keys *client.Keyring) (func(caller int) loadSource, error) {
	if l.Customers > 0 {
		return func(int) loadSource {
			payments := benchload.New(l.Customers, l.Hits)
			return func() *loadQuestion { return l.encode(payments.Next) }
		}, nil
	}
	pool, err := l.makePool(keys)
	return func(position int) loadSource {
		return func() *loadQuestion {
			position++
			return pool[position%len(pool)]
		}
	}, err
}

func (l Config) makePool(keys *client.Keyring) (pool []*loadQuestion, err error) {
	random := rand.New(rand.NewPCG(1, 2))
	next := func() *apiv1.CheckRequest {
		q, questionErr := l.question(random)
		if questionErr != nil {
			err = questionErr
		}
		request, _ := q.Request(keys, nil)
		if l.Raw {
			for i, subject := range request.Subjects {
				subject.Tokens, subject.Value = nil, q.Identifier(i)
			}
		}
		return request
	}
	for range loadPoolSize / l.batchSize() {
		pool = append(pool, l.encode(next))
	}
	return pool, err
}

// batchSize returns the number of checks in a message.
func (l Config) batchSize() int {
	if l.Mode == "batch" {
		return loadBatchSize
	}
	return 1
}

// encode encodes one message of l.Mode, with the checks that next returns. The generated code cannot fail to
// encode a request.
func (l Config) encode(next func() *apiv1.CheckRequest) *loadQuestion {
	var data []byte
	switch l.Mode {
	case "json":
		data = encodeJSONCheck(next())
	case "unary":
		data, _ = next().MarshalVT()
	default:
		const usualCheckBytes = 320
		data = make([]byte, 0, l.batchSize()*usualCheckBytes)
		for range l.batchSize() {
			data = appendToBatch(data, next())
		}
	}
	return &loadQuestion{mem.BufferSlice{mem.SliceBuffer(data)}, l.batchSize()}
}

// appendToBatch appends a check to an encoded CheckBatchRequest.
func appendToBatch(batch []byte, request *apiv1.CheckRequest) []byte {
	size := request.SizeVT()
	batch = protowire.AppendTag(batch, 1, protowire.BytesType)
	batch = protowire.AppendVarint(batch, uint64(size))
	batch = slices.Grow(batch, size)[:len(batch)+size]
	_, _ = request.MarshalToSizedBufferVT(batch) // fills the end of the buffer
	return batch
}
