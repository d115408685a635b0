// Package kafka sends rows as JSON to one topic for each table, keyed by the payment.
package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/risk/token"
)

const (
	// connectTimeout is how long Open waits for a broker.
	connectTimeout = 20 * time.Second
	// maxBatchBytes fits a topic that is limited to 64 KB, even without compression.
	maxBatchBytes = 60_000
	// headerBytes is more than the headers of a batch with one record.
	headerBytes = 1000
)

// Producer is a target of the export. It is not safe for concurrent use.
type Producer struct {
	client *kgo.Client
	// largeRowClient sends the rare row that does not fit into a batch of client. It connects on first use.
	largeRowClient      *kgo.Client
	decisions, outcomes string // topics
	firstErr            atomic.Pointer[error]
}

// Open connects to the brokers, and verifies that the topics exist.
func Open(ctx context.Context, c *Config, log *slog.Logger) (*Producer, error) {
	options, err := c.clientOptions(log)
	if err != nil {
		return nil, err
	}
	p := &Producer{decisions: c.Topics.Decisions, outcomes: c.Topics.Outcomes}
	if p.client, err = kgo.NewClient(append(options, kgo.ProducerBatchMaxBytes(maxBatchBytes))...); err != nil {
		return nil, fmt.Errorf("kafka: %w; write the brokers as HOST:PORT,HOST:PORT", err)
	}
	if p.largeRowClient, err = kgo.NewClient(options...); err != nil {
		p.client.Close()
		return nil, fmt.Errorf("kafka: %w", err)
	}
	if err := p.verifyTopics(ctx); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// verifyTopics creates no topic, because its owner must choose how many copies it has and who may read it.
func (p *Producer) verifyTopics(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if err := p.client.Ping(ctx); err != nil {
		return explainConnection(err)
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.decisions}, {Topic: &p.outcomes}}
	response, err := request.RequestWith(ctx, p.client)
	if err != nil {
		return explainConnection(err)
	}
	for _, topic := range response.Topics {
		switch topic.ErrorCode {
		case kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code:
			return fmt.Errorf("kafka-topics: the broker lacks a topic; create %s and %s", p.decisions, p.outcomes)
		case kerr.TopicAuthorizationFailed.Code:
			return fmt.Errorf("kafka-user: the broker refuses a topic; allow this user to write %s and %s", p.decisions, p.outcomes)
		}
	}
	return nil
}

// Write queues rows. It waits while the queue is full.
func (p *Producer) Write(ctx context.Context, batch rows.Batch) error {
	for i := range batch.Decisions {
		d := &batch.Decisions[i]
		if err := p.send(ctx, p.decisions, paymentKey(d.TransactionID, d.ID), d); err != nil {
			return err
		}
	}
	for i := range batch.Outcomes {
		o := &batch.Outcomes[i]
		if err := p.send(ctx, p.outcomes, paymentKey(o.TransactionID, o.DecisionID), o); err != nil {
			return err
		}
	}
	return nil
}

// paymentKey is the decision's id if the payment has none. Otherwise all such payments would share one partition.
func paymentKey(transactionID, decisionID string) []byte {
	if transactionID == "" || token.IsMissingNumber(transactionID) {
		return []byte(decisionID)
	}
	return []byte(transactionID)
}

func (p *Producer) send(ctx context.Context, topic string, key []byte, row json.Marshaler) error {
	value, err := row.MarshalJSON()
	if err != nil {
		return err
	}
	record := &kgo.Record{Topic: topic, Key: key, Value: value}
	if batchBytes(record) > maxBatchBytes {
		return p.sendLargeRow(ctx, record)
	}
	p.client.Produce(ctx, record, p.noteResult)
	return p.failure()
}

// batchBytes returns an upper bound for the size of a batch with only this record.
func batchBytes(record *kgo.Record) int { return headerBytes + len(record.Key) + len(record.Value) }

// sendLargeRow waits for the queued rows and then for this one, so that the rows stay in order.
func (p *Producer) sendLargeRow(ctx context.Context, record *kgo.Record) error {
	if err := p.Commit(ctx); err != nil {
		return err
	}
	p.noteResult(record, p.largeRowClient.ProduceSync(ctx, record).FirstErr())
	return p.failure()
}

func (p *Producer) noteResult(record *kgo.Record, err error) {
	if errors.Is(err, kerr.MessageTooLarge) {
		err = fmt.Errorf("%w; raise the topic's max.message.bytes to at least %d", err, max(maxBatchBytes, batchBytes(record)))
	}
	if err != nil {
		err = fmt.Errorf("kafka: a row has not reached the topic %s: %w", record.Topic, err)
		p.firstErr.CompareAndSwap(nil, &err)
	}
}

func (p *Producer) failure() error {
	if err := p.firstErr.Load(); err != nil {
		return *err
	}
	return nil
}

// Commit waits until all replicas in sync have the rows. While the brokers are down, that lasts until ctx ends.
func (p *Producer) Commit(ctx context.Context) error {
	if err := p.client.Flush(ctx); err != nil {
		return fmt.Errorf("kafka: %w", err)
	}
	return p.failure()
}

// Close drops the queued rows.
func (p *Producer) Close() error {
	p.client.Close()
	p.largeRowClient.Close()
	return nil
}
